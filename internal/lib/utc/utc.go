// Package utc parses RFC 3339 timestamps in UTC, such as
// 2026-08-01T02:00:00.5Z. Reading a journal means parsing a timestamp for every
// record. By supporting this one layout only, the package is several times
// faster than package time.
package utc

import "time"

const (
	secondsLength     = len("0000-00-00T00:00:00") // length of the text before the fraction and the Z
	maxFractionDigits = 9                          // nanoseconds
	minMonthDays      = 28
)

// Parse parses a time that ends with Z. For any other text ok is false, also
// for times in another zone, and for fractions of a second with more than nine
// digits.
func Parse(text []byte) (t time.Time, ok bool) {
	if len(text) <= secondsLength || text[len(text)-1] != 'Z' {
		return t, false
	}
	if text[4] != '-' || text[7] != '-' || text[10] != 'T' || text[13] != ':' || text[16] != ':' {
		return t, false
	}

	year := 100*twoDigits(text) + twoDigits(text[2:])
	month, day := twoDigits(text[5:]), twoDigits(text[8:])
	hour, minute := twoDigits(text[11:]), twoDigits(text[14:])
	second := twoDigits(text[17:])
	nanoseconds := fraction(text[secondsLength : len(text)-1])

	// A field that is not a number is negative, and so counts as too low.
	tooLow := min(year, month-1, day-1, hour, minute, second, nanoseconds) < 0
	if tooLow || month > 12 || hour > 23 || minute > 59 || second > 59 {
		return t, false
	}

	// time.Date turns February 30 into a day in March, which reveals that
	// the date is invalid. Days that every month has need no such check.
	t = time.Date(year, time.Month(month), day, hour, minute, second, nanoseconds, time.UTC)
	return t, day <= minMonthDays || t.Day() == day
}

// Parser parses many times. It is faster if a time is in the same second as the
// previous one. The zero Parser is ready for use.
type Parser struct {
	text   [secondsLength]byte // text of the previous time, without its fraction
	second time.Time           // the time that this text stands for
}

// Parse returns the same as the function [Parse].
func (p *Parser) Parse(text []byte) (t time.Time, ok bool) {
	sameSecond := !p.second.IsZero() && len(text) > secondsLength &&
		string(text[:secondsLength]) == string(p.text[:])
	if sameSecond && text[len(text)-1] == 'Z' {
		nanoseconds := fraction(text[secondsLength : len(text)-1])
		return p.second.Add(time.Duration(nanoseconds)), nanoseconds >= 0
	}

	t, ok = Parse(text)
	if ok {
		copy(p.text[:], text)
		p.second = t.Add(-time.Duration(t.Nanosecond()))
	}
	return t, ok
}

// invalid is the result for text that is not a number. It is so low that every
// sum in this package with it is negative.
const invalid = -1 << 20

// twoDigits returns the value of the first two digits.
func twoDigits(text []byte) int {
	high, low := text[0]-'0', text[1]-'0' // bytes below '0' wrap around
	if high > 9 || low > 9 {
		return invalid
	}
	return 10*int(high) + int(low)
}

// fraction returns the nanoseconds for a decimal point and its digits, or 0 for
// an empty text.
func fraction(text []byte) (nanoseconds int) {
	if len(text) == 0 {
		return 0
	}
	if text[0] != '.' || len(text) == 1 || len(text) > 1+maxFractionDigits {
		return invalid
	}

	for _, c := range text[1:] {
		digit := c - '0'
		if digit > 9 {
			return invalid
		}
		nanoseconds = 10*nanoseconds + int(digit)
	}

	// Pad with zeros to nine digits.
	for range 1 + maxFractionDigits - len(text) {
		nanoseconds *= 10
	}
	return nanoseconds
}
