package foreign

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/internal/lib/validname"
	"github.com/leadership-journal/journald/journal"
)

// Patroni converts the failover history of a Patroni cluster, the response of
// GET /history, to a journal. PostgreSQL starts a new timeline at each
// promotion, and the history has an entry for each timeline that has ended:
//
//	[timeline, LSN, reason, time, new leader]
//
// Patroni may omit the last two. Such an entry ends the open term, and the
// leader is not known until the next complete entry. Without a time, that
// period begins at the entry before.
//
// The cluster is the group, and its component is "leader". The history does not
// show when a leader stopped. The journal has the revoke at the time of the
// next grant, so it shows no gaps. It ends with the last grant, since the time
// of the response is not in the history either.
//
// Each error wraps [ErrUnreadable] and names the entry.
func Patroni(in io.Reader, group string) (*Log, error) {
	entries, err := readHistory(in)
	if err != nil {
		return nil, err
	}

	builder := newJournalBuilder("patroni-history")
	var (
		session      string    // of the open term
		previousTime time.Time // of the previous entry with a time
		unknownSince time.Time // zero while the leader is known, and before the first term
		incomplete   int       // entries without a time or a leader
		outOfOrder   int       // entries with an earlier time than their predecessor
	)
	for i, fields := range entries {
		change, err := readTimelineChange(fields)
		if err != nil {
			return nil, fmt.Errorf("%w: entry %d: %w", ErrUnreadable, i+1, err)
		}

		// The times come from different clocks, so the order of entries wins.
		if !change.at.IsZero() && change.at.Before(previousTime) {
			outOfOrder++
		}
		change.at = latest(change.at, previousTime)
		previousTime = change.at

		if session != "" {
			if change.leader == "" {
				unknownSince = change.at
				builder.addInterruption(group, unknownSince, time.Time{})
			}
			builder.addEvent(change.at, group, patroniComponent, &journal.Revoke{Session: session, Reason: change.endReason()})
			session = ""
		}
		if change.leader == "" {
			incomplete++
			continue
		}

		change.leader = validname.Of(change.leader)
		session = builder.beginTerm(change.at, group, patroniComponent, change.leader)
		builder.addEvent(change.at, group, patroniComponent, &journal.Confirm{
			Session:   session,
			Candidate: change.leader,
			Address:   change.leader,
			Attempt:   change.timeline + 1,
			Properties: map[string]string{
				"timeline": strconv.FormatUint(change.timeline+1, 10),
				"lsn":      strconv.FormatUint(change.lsn, 10),
			},
		})
		if !unknownSince.IsZero() {
			builder.addInterruption(group, unknownSince, change.at)
			unknownSince = time.Time{}
		}
	}

	var notes []string
	if incomplete > 0 {
		notes = append(notes, countText(incomplete, "entry does", "entries do")+
			" not say when the timeline ended or who led the next one: "+
			"the leader is not known until the next complete entry.")
	}
	if outOfOrder > 0 {
		notes = append(notes, countText(outOfOrder, "entry is", "entries are")+
			" earlier than the one before, as with different clocks: "+
			"the order of the timelines counts, and the later time.")
	}
	if builder.terms > 0 {
		notes = append(notes, "Patroni's history says when a leader begins, "+
			"not when the one before had stopped: "+
			"times without a leader are not in it.")
	}
	return builder.build(notes)
}

// addInterruption begins a period in which the leader is not known, or ends it
// if until is set. It has the name of Patroni's observer, so that the observer
// ends an open one when it continues the journal.
func (b *journalBuilder) addInterruption(group string, since, until time.Time) {
	b.rules = feature.ObservedElections
	b.addEvent(latest(since, until), group, "", &journal.Watch{Target: "patroni", Gap: true, Since: since, Until: until})
}

// readHistory reads the arrays of /history, or the objects that `patronictl
// history -f json` prints. Before the JSON there may be the key that etcdctl
// prints.
func readHistory(in io.Reader) (entries [][]jsontext.Value, err error) {
	in, err = openText(in)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(in, maxEntrySize+1))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	if len(text) > maxEntrySize {
		return nil, fmt.Errorf("%w: it is larger than %d MiB", ErrUnreadable, maxEntrySize>>20)
	}

	if key, value, ok := bytes.Cut(text, []byte("\n")); ok && bytes.HasPrefix(key, []byte("/")) {
		text = value
	}
	if err = json.Unmarshal(text, &entries); err == nil {
		return entries, nil
	}

	// Try patronictl's format, and convert its objects to arrays.
	var rows []map[string]jsontext.Value
	if json.Unmarshal(text, &rows) != nil {
		return nil, fmt.Errorf("%w: this is not what Patroni answers at /history, a JSON array of arrays, "+
			"nor the output of `patronictl history -f json`: %w", ErrUnreadable, err)
	}
	entries = nil // the first attempt may have left some entries
	for _, row := range rows {
		var fields []jsontext.Value
		for _, name := range []string{"TL", "LSN", "Reason", "Timestamp", "New Leader"} {
			if value := row[name]; value != nil {
				fields = append(fields, value)
			}
		}
		entries = append(entries, fields)
	}
	return entries, nil
}

const patroniComponent = "leader"

// timelineChange is the change from one timeline of PostgreSQL to the next.
type timelineChange struct {
	timeline, lsn uint64 // the timeline that ended, and its final WAL position
	reason        string
	leader        string // leader of the next timeline, or empty if unknown
	at            time.Time
}

// endReason describes the end of the timeline. PostgreSQL writes the same reason
// for each ordinary promotion, and another one only after a recovery.
func (c *timelineChange) endReason() string {
	reason := fmt.Sprintf("timeline %d ended", c.timeline)
	if c.reason != "" && c.reason != "no recovery target specified" {
		reason += ": " + c.reason
	}
	return reason
}

// readTimelineChange decodes one entry of the history.
func readTimelineChange(fields []jsontext.Value) (change timelineChange, err error) {
	const requiredColumns = 3

	var timeText string
	columns := []struct {
		name   string
		target any
	}{
		{"timeline", &change.timeline},
		{"LSN", &change.lsn},
		{"reason", &change.reason},
		{"time", &timeText},
		{"new leader", &change.leader},
	}
	if len(fields) < requiredColumns || len(fields) > len(columns) {
		return change, fmt.Errorf("it has %d fields; timeline, LSN and reason are wanted, "+
			"and time and new leader where they are known", len(fields))
	}
	for i, text := range fields {
		if err := json.Unmarshal(text, columns[i].target); err != nil {
			return change, fmt.Errorf("its %s %s is not valid: %w", columns[i].name, text, err)
		}
	}

	if timeText == "" {
		change.leader = "" // a term needs a time
		return change, nil
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05.999999999"} {
		if change.at, err = time.Parse(layout, timeText); err == nil {
			change.at = change.at.UTC()
			return change, nil
		}
	}
	return change, fmt.Errorf("its time %q is not in RFC 3339 format", timeText)
}
