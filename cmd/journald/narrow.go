package main

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/leadership-journal/journald/journal/words"
)

// leadersWidth is the number of columns into which `get leaders` fits the elections
// of a Kubernetes cluster.
const leadersWidth = 100

// shortenHolders names the holders in a column by their pod or host.
func shortenHolders(l *listing, column int) {
	var names []string
	for _, r := range l.rows {
		names = append(names, r.cells[column])
	}
	for i, name := range words.ShortenIDs(names) {
		l.rows[i].cells[column] = name
	}
}

// isLock reports whether a component is an observed lock, whose holder has an id
// in place of an address.
func isLock(r leaderRow) bool {
	return r.OnlyObserved && (r.Leader == nil || r.Leader.Address == r.Leader.Candidate)
}

// narrowLeaders shortens a table of leaders until it fits, beginning with what is
// missed least. A shortened component is still a name that commands accept.
func narrowLeaders(l *listing) {
	const readableHolder, shortestHolder = 24, 12
	component, holder := columnIndex(l, "COMPONENT"), columnIndex(l, "HOLDER")
	room := func(column int) int { return leadersWidth - tableWidth(l) + columnWidth(l, column) }
	for _, shorten := range []func(){
		func() { l.columns[columnIndex(l, "ADDRESS")].wide = true },
		func() { shortenCells(l, holder, 0, words.ShortID) },
		func() { l.columns[columnIndex(l, "EPOCH")].wide = true },
		func() { elideCells(l, holder, max(room(holder), readableHolder)) },
		func() { shortenNames(l, component, room(component), groupAndLastPart) },
		func() { shortenNames(l, component, room(component), lastPart) },
		func() { elideCells(l, holder, max(room(holder), shortestHolder)) },
	} {
		if tableWidth(l) <= leadersWidth {
			return
		}
		shorten()
	}
}

func lastPart(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }

func groupAndLastPart(name string) string {
	group, _, _ := strings.Cut(name, "/")
	return group + "/" + lastPart(name)
}

func columnIndex(l *listing, header string) int {
	return slices.IndexFunc(l.columns, func(h heading) bool { return h.header == header })
}

func columnWidth(l *listing, column int) int {
	width := len(l.columns[column].header)
	for _, r := range l.rows {
		width = max(width, utf8.RuneCountInString(r.cells[column]))
	}
	return width
}

// tableWidth returns the width of the table without its wide columns.
func tableWidth(l *listing) int {
	width := -columnGap
	for i, c := range l.columns {
		if !c.wide {
			width += columnWidth(l, i) + columnGap
		}
	}
	return width
}

// shortenCells changes the cells of a column that are wider than width.
func shortenCells(l *listing, column, width int, shorten func(string) string) {
	for _, r := range l.rows {
		if utf8.RuneCountInString(r.cells[column]) > width {
			r.cells[column] = shorten(r.cells[column])
		}
	}
}

// elideCells cuts the middle out of long cells, since the names of pods differ
// at their end.
func elideCells(l *listing, column, width int) {
	shortenCells(l, column, width, func(cell string) string {
		runes, head := []rune(cell), (width-1)/2
		return string(runes[:head]) + "…" + string(runes[len(runes)-(width-1-head):])
	})
}

// shortenNames is shortenCells for the names of rows. It keeps those that would
// then fit another row too.
func shortenNames(l *listing, column, width int, shorten func(string) string) {
	count := map[string]int{}
	for _, r := range l.rows {
		count[shorten(r.name)]++
	}
	shortenCells(l, column, width, func(name string) string {
		if count[shorten(name)] == 1 {
			return shorten(name)
		}
		return name
	})
}
