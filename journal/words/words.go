// Package words is the vocabulary in which journald tells people what happened. `why`,
// `history`, `replay`, reports, notifications and the page take their phrases from it.
//
// Its texts are exact, so that they can be stored and compared: a time is in RFC 3339,
// and a holder has its whole id. [ShortenIDs] and [ShortenTimes] prepare them for a reader.
package words

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// Time returns a time for a sentence.
func Time(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// Duration returns a length such as 40 ms, 18.3 s or 2 h 5 min.
func Duration(d time.Duration) string {
	const day = 24 * time.Hour
	switch d = max(d, 0).Round(time.Millisecond); {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 2*time.Minute:
		return fmt.Sprintf("%g s", float64(d.Round(100*time.Millisecond).Milliseconds())/1000)
	case d < time.Hour:
		return strings.TrimSuffix(fmt.Sprintf("%d min %d s", d/time.Minute, d%time.Minute/time.Second), " 0 s")
	case d < 2*day:
		return strings.TrimSuffix(fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute), " 0 min")
	}
	return fmt.Sprintf("%d days", d/day)
}

// Ago returns an age such as "4 minutes ago".
func Ago(age time.Duration) string {
	switch {
	case age < 2*time.Second:
		return "a moment ago"
	case age < 2*time.Minute:
		return fmt.Sprintf("%d seconds ago", age/time.Second)
	case age < 2*time.Hour:
		return fmt.Sprintf("%d minutes ago", age/time.Minute)
	case age < 48*time.Hour:
		return fmt.Sprintf("%d hours ago", age/time.Hour)
	}
	return Duration(age) + " ago"
}

// Because returns a reason as the end of a sentence, or nothing if there is none.
func Because(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}

var (
	// holderID matches the ids of client-go's electors: a pod or host, and a UUID. It also matches
	// a whole path or the rest of a URL, without submatches, since a shortened one would name nothing.
	holderID = regexp.MustCompile(`\B/\S*|([0-9A-Za-z.-]+)(_[0-9a-f]{4})[0-9a-f]{4}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b`)
	utcTime  = regexp.MustCompile(`\b(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)Z`)
)

// ShortID leaves four digits of the UUID of each holder in a text. They tell a
// restarted process from the one before.
func ShortID(text string) string {
	if !strings.Contains(text, "_") {
		return text
	}
	return replaceHolders(text, func(id string) string { return holderID.ReplaceAllString(id, "$1$2") })
}

func replaceHolders(text string, replace func(id string) string) string {
	return holderID.ReplaceAllStringFunc(text, func(match string) string {
		if strings.HasPrefix(match, "/") {
			return match
		}
		return replace(match)
	})
}

// ShortenIDs names the holders in texts that are read together by their pod or host.
// Holders that share one get their [ShortID].
func ShortenIDs(texts []string) (short []string) {
	first, isShared := map[string]string{}, map[string]bool{}
	for _, text := range texts {
		for _, match := range holderID.FindAllStringSubmatch(text, -1) {
			if id, host := match[0], match[1]; first[host] == "" {
				first[host] = id
			} else if first[host] != id {
				isShared[host] = true
			}
		}
	}
	for _, text := range texts {
		short = append(short, replaceHolders(text, func(id string) string {
			if host, _, _ := strings.Cut(id, "_"); !isShared[host] {
				return host
			}
			return ShortID(id)
		}))
	}
	return short
}

// ShortenTimes writes the times in a text as 21:43:59 UTC, after their date unless that is the one of now.
func ShortenTimes(text string, now time.Time) string {
	today := now.UTC().Format(time.DateOnly) + " "
	return utcTime.ReplaceAllStringFunc(text, func(exact string) string {
		return strings.TrimPrefix(utcTime.ReplaceAllString(exact, "$1 $2 UTC"), today)
	})
}
