// Package nearest finds the known word that is most similar to a mistyped one,
// to suggest it in an error message.
package nearest

import (
	"fmt"
	"reflect"
	"strings"
)

// maxDistance is the maximum edit distance between a word and the suggestion.
const maxDistance = 3

// Hint returns the [Question] for the most similar known word, or "" if none is
// similar.
func Hint(word string, known []string) string { return Question(Word(word, known)) }

// Question returns `; did you mean "…"?`, or "" without a word.
func Question(word string) string {
	if word == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", word)
}

// Word returns the most similar known word, or "" if none is similar.
//
// A word is similar if it takes at most three edits to reach it, and no more
// than half the length of the mistyped word. Swapping two adjacent letters
// counts as one edit, if that is the only difference. The first word wins a
// tie.
func Word(word string, known []string) string { return within(len(word)/2, word, known) }

// Typo is a stricter [Word], for a word that may well be spelled correctly and
// mean something else. It allows one edit for every three letters.
func Typo(word string, known []string) string { return within(len(word)/3, word, known) }

func within(edits int, word string, known []string) string {
	best := ""
	bestDistance := min(edits, maxDistance) + 1 // just too far to be suggested
	for _, k := range known {
		lengthDifference := max(len(word), len(k)) - min(len(word), len(k))
		if lengthDifference >= bestDistance {
			// Skip words of a very different length. Their distance
			// is at least that difference, and the comparison with
			// a huge word from a client would take long.
			continue
		}

		d := levenshtein(word, k)
		if isSwapped(word, k) {
			d = 1
		}
		if d < bestDistance {
			best, bestDistance = k, d
		}
	}
	return best
}

// Endings returns the known paths that end with a slash and the word.
func Endings(word string, known []string) (paths []string) {
	for _, k := range known {
		if rest, ok := strings.CutSuffix(k, word); ok && strings.HasSuffix(rest, "/") {
			paths = append(paths, k)
		}
	}
	return paths
}

// isSwapped reports whether two words differ in the order of two neighboring
// letters, as gte and get do.
func isSwapped(a, b string) bool {
	if len(a) != len(b) {
		return false
	}
	i := 0
	for i < len(a) && a[i] == b[i] {
		i++
	}
	return i+1 < len(a) && a[i] == b[i+1] && a[i+1] == b[i] && a[i+2:] == b[i+2:]
}

// Choice returns the [Hint] for a word. If no known word is similar, it lists
// all known words.
func Choice(word string, known []string) string {
	if hint := Hint(word, known); hint != "" || len(known) == 0 {
		return hint
	}
	return "; known are " + strings.Join(known, ", ")
}

// Members returns the JSON names of a struct's fields, including those of
// embedded structs.
func Members(structType reflect.Type) (names []string) {
	for i := range structType.NumField() {
		f := structType.Field(i)
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" {
			names = append(names, name)
			continue
		}
		if f.Type.Kind() == reflect.Pointer {
			f.Type = f.Type.Elem()
		}
		if f.Anonymous && f.Type.Kind() == reflect.Struct {
			names = append(names, Members(f.Type)...)
		}
	}
	return names
}

// levenshtein returns the edit distance: the number of insertions, deletions
// and substitutions that change one word to the other.
func levenshtein(a, b string) int {
	// This is the Wagner-Fischer algorithm with a single row. After i
	// rounds, row[j] is the distance between a[:i] and b[:j].
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}

	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			substitute := diagonal
			if a[i] != b[j] {
				substitute++
			}
			diagonal = row[j+1]
			row[j+1] = min(row[j]+1, row[j+1]+1, substitute)
		}
	}
	return row[len(b)]
}
