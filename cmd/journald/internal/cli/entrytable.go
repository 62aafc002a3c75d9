package cli

import (
	"fmt"
	"strconv"
	"time"
)

// EntryTable formats rows with the sequence, the time and the description of a record. Its
// value is the width of the first column.
type EntryTable int

// Line aligns the cells of a header or a row.
func (width EntryTable) Line(sequence, at, text string) string {
	return fmt.Sprintf("%-*s  %-20s  %s\n", int(width), sequence, at, text)
}

// Row returns the row of a record. The description is wrapped in its column.
func (width EntryTable) Row(sequence uint64, at time.Time, text string) string {
	indent := int(width) + len("  2006-01-02T15:04:05Z  ")
	return width.Line(strconv.FormatUint(sequence, 10), at.UTC().Format(time.RFC3339), WrapIndented(indent, Printable(OneLine(text))))
}

// EntryTableFor returns a table with room for a sequence. They are long after a restore.
func EntryTableFor(sequence uint64) EntryTable {
	return EntryTable(max(len("SEQUENCE"), len(strconv.FormatUint(sequence, 10))))
}
