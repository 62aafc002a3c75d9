package query

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/journal/words"
)

// LeadersWidth is the number of columns into which `get leaders` fits the elections
// of a Kubernetes cluster.
const LeadersWidth = 100

// shortenHolders names the holders in a column by their pod or host.
func shortenHolders(l *cli.Listing, column int) {
	var names []string
	for _, r := range l.Rows {
		names = append(names, r.Cells[column])
	}
	for i, name := range words.ShortenIDs(names) {
		l.Rows[i].Cells[column] = name
	}
}

// isLock reports whether a component is an observed lock, whose holder has an id
// in place of an address.
func isLock(r leaderRow) bool {
	return r.OnlyObserved && (r.Leader == nil || r.Leader.Address == r.Leader.Candidate)
}

// narrowLeaders shortens a table of leaders until it fits, beginning with what is
// missed least. A shortened component is still a name that commands accept.
func narrowLeaders(l *cli.Listing) {
	const readableHolder, shortestHolder = 24, 12
	component, holder := columnIndex(l, "COMPONENT"), columnIndex(l, "HOLDER")
	room := func(column int) int { return LeadersWidth - tableWidth(l) + columnWidth(l, column) }
	for _, shorten := range []func(){
		func() { l.Columns[columnIndex(l, "AVAILABILITY")].Wide = true }, // the last column, so the others keep their places
		func() { l.Columns[columnIndex(l, "ADDRESS")].Wide = true },
		func() { shortenCells(l, holder, 0, words.ShortID) },
		func() { l.Columns[columnIndex(l, "EPOCH")].Wide = true },
		func() { elideCells(l, holder, max(room(holder), readableHolder)) },
		func() { shortenNames(l, component, room(component), groupAndLastPart) },
		func() { shortenNames(l, component, room(component), lastPart) },
		func() { elideCells(l, holder, max(room(holder), shortestHolder)) },
	} {
		if tableWidth(l) <= LeadersWidth {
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

func columnIndex(l *cli.Listing, header string) int {
	return slices.IndexFunc(l.Columns, func(h cli.Heading) bool { return h.Header == header })
}

func columnWidth(l *cli.Listing, column int) int {
	width := len(l.Columns[column].Header)
	for _, r := range l.Rows {
		width = max(width, utf8.RuneCountInString(r.Cells[column]))
	}
	return width
}

// tableWidth returns the width of the table without its wide columns.
func tableWidth(l *cli.Listing) int {
	width := -cli.ColumnGap
	for i, c := range l.Columns {
		if !c.Wide {
			width += columnWidth(l, i) + cli.ColumnGap
		}
	}
	return width
}

// shortenCells changes the cells of a column that are wider than width.
func shortenCells(l *cli.Listing, column, width int, shorten func(string) string) {
	for _, r := range l.Rows {
		if utf8.RuneCountInString(r.Cells[column]) > width {
			r.Cells[column] = shorten(r.Cells[column])
		}
	}
}

// elideCells cuts the middle out of long cells, since the names of pods differ
// at their end.
func elideCells(l *cli.Listing, column, width int) {
	shortenCells(l, column, width, func(cell string) string {
		runes, head := []rune(cell), (width-1)/2
		return string(runes[:head]) + "…" + string(runes[len(runes)-(width-1-head):])
	})
}

// shortenNames is shortenCells for the names of rows. It keeps those that would
// then fit another row too.
func shortenNames(l *cli.Listing, column, width int, shorten func(string) string) {
	count := map[string]int{}
	for _, r := range l.Rows {
		count[shorten(r.Name)]++
	}
	shortenCells(l, column, width, func(name string) string {
		if count[shorten(name)] == 1 {
			return shorten(name)
		}
		return name
	})
}
