package main

import (
	"fmt"
	"strconv"
	"time"
)

// entryTable formats rows with the sequence, the time and the description of a record. Its
// value is the width of the first column.
type entryTable int

func (width entryTable) line(sequence, at, text string) string {
	return fmt.Sprintf("%-*s  %-20s  %s\n", int(width), sequence, at, text)
}

// row returns the row of a record. The description is wrapped in its column.
func (width entryTable) row(sequence uint64, at time.Time, text string) string {
	indent := int(width) + len("  2006-01-02T15:04:05Z  ")
	return width.line(strconv.FormatUint(sequence, 10), at.UTC().Format(time.RFC3339), wrapIndented(indent, printable(oneLine(text))))
}

// entryTableFor returns a table with room for a sequence. They are long after a restore.
func entryTableFor(sequence uint64) entryTable {
	return entryTable(max(len("SEQUENCE"), len(strconv.FormatUint(sequence, 10))))
}
