// Package shell puts names and paths into the commands that journald suggests. Pasted into
// sh, bash or zsh, such a text is one argument: nothing in it is run, expanded or read as a flag.
//
// An ordinary text stays as it is. Another gets single quotes, or gives way to the placeholder
// NAME where quotes can't protect it.
package shell

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

const placeholder = "NAME"

// Command adds operands to a command, before its first flag:
//
//	Command("journald include --reason TEXT", "shop", "web 1") == "journald include shop 'web 1' --reason TEXT"
//
// If one of them looks like a flag, they go to the end, after "--". The command itself must be safe already.
func Command(command string, operands ...string) string {
	if len(operands) == 0 {
		return command
	}
	if slices.ContainsFunc(operands, isFlag) {
		return command + " -- " + Join(operands...)
	}
	verb, _, _ := strings.Cut(command, " -")
	return verb + " " + Join(operands...) + command[len(verb):]
}

// Join returns each text as a [Word], with blanks between them.
func Join(texts ...string) string {
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = Word(text)
	}
	return strings.Join(words, " ")
}

// Word returns a text as one word, such as the value of a flag. Of KEY=VALUE, a placeholder replaces only the value.
func Word(text string) string {
	if isPlain(text) {
		return text
	}
	if isQuotable(text) {
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	if key, _, isPair := strings.Cut(text, "="); isPair && isPlain(key) {
		return key + "=" + placeholder
	}
	return placeholder
}

// File returns a path as an operand.
func File(path string) string {
	if isFlag(path) {
		path = "./" + path
	}
	return Word(path)
}

// Unquoted returns a name that needs no quotes, or else the placeholder. It is for texts that reach
// their reader through pagers and chats, which may add, replace or escape quotes.
func Unquoted(name string) string {
	if isPlain(name) {
		return name
	}
	return placeholder
}

func isFlag(text string) bool { return len(text) > 1 && text[0] == '-' }

// isPlain reports whether a text means itself to a shell. zsh expands =ls to the path of ls.
func isPlain(text string) bool {
	const plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./:=@%+,"
	return text != "" && text[0] != '=' && strings.Trim(text, plain) == ""
}

// isQuotable reports whether quotes protect a text. A backtick would end the code span around
// the command, and a terminal acts on control characters before the shell sees the quotes.
func isQuotable(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return r == '`' || !strconv.IsPrint(r) })
}
