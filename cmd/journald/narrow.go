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
func (l *listing) shortenHolders(column int) {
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
	component, holder := l.column("COMPONENT"), l.column("HOLDER")
	room := func(column int) int { return leadersWidth - l.width() + l.columnWidth(column) }
	for _, shorten := range []func(){
		func() { l.columns[l.column("ADDRESS")].wide = true },
		func() { l.shortenCells(holder, 0, words.ShortID) },
		func() { l.columns[l.column("EPOCH")].wide = true },
		func() { l.elideCells(holder, max(room(holder), readableHolder)) },
		func() { l.shortenNames(component, room(component), groupAndLastPart) },
		func() { l.shortenNames(component, room(component), lastPart) },
		func() { l.elideCells(holder, max(room(holder), shortestHolder)) },
	} {
		if l.width() <= leadersWidth {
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

func (l *listing) column(header string) int {
	return slices.IndexFunc(l.columns, func(h heading) bool { return h.header == header })
}

func (l *listing) columnWidth(column int) int {
	width := len(l.columns[column].header)
	for _, r := range l.rows {
		width = max(width, utf8.RuneCountInString(r.cells[column]))
	}
	return width
}

// width returns the width of the table without its wide columns.
func (l *listing) width() int {
	width := -columnGap
	for i, c := range l.columns {
		if !c.wide {
			width += l.columnWidth(i) + columnGap
		}
	}
	return width
}

// shortenCells changes the cells of a column that are wider than width.
func (l *listing) shortenCells(column, width int, shorten func(string) string) {
	for _, r := range l.rows {
		if utf8.RuneCountInString(r.cells[column]) > width {
			r.cells[column] = shorten(r.cells[column])
		}
	}
}

// elideCells cuts the middle out of long cells, since the names of pods differ
// at their end.
func (l *listing) elideCells(column, width int) {
	l.shortenCells(column, width, func(cell string) string {
		runes, head := []rune(cell), (width-1)/2
		return string(runes[:head]) + "…" + string(runes[len(runes)-(width-1-head):])
	})
}

// shortenNames is shortenCells for the names of rows. It keeps those that would
// then fit another row too.
func (l *listing) shortenNames(column, width int, shorten func(string) string) {
	count := map[string]int{}
	for _, r := range l.rows {
		count[shorten(r.name)]++
	}
	l.shortenCells(column, width, func(name string) string {
		if count[shorten(name)] == 1 {
			return shorten(name)
		}
		return name
	})
}
