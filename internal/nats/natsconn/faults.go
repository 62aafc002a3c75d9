package natsconn

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
)

// faultMemory is the time after which a reason that has not come again is forgotten.
const faultMemory = 15 * time.Second

// faults are the recent errors of a connection, one for each reason. A reconnect is tried
// ten times a second, and each server may fail for a reason of its own.
type faults struct {
	mu       sync.Mutex
	byReason map[string]fault
}

type fault struct {
	text string
	at   time.Time
}

// add reports whether the error has a new reason. Ports and times make none.
func (f *faults) add(err error) (isNew bool) {
	reason := strings.Join(strings.FieldsFunc(strings.ToLower(err.Error()), unicode.IsDigit), "")
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.byReason, func(_ string, old fault) bool { return time.Since(old.at) > faultMemory })
	if f.byReason == nil {
		f.byReason = map[string]fault{}
	}
	_, isKnown := f.byReason[reason]
	f.byReason[reason] = fault{text: err.Error(), at: time.Now()}
	return !isKnown
}

func (f *faults) clear() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.byReason)
}

// recent returns all reasons on one line, the newest first, or nil.
func (f *faults) recent() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var texts []string
	for _, one := range slices.SortedFunc(maps.Values(f.byReason), func(a, b fault) int { return b.at.Compare(a.at) }) {
		texts = append(texts, one.text)
	}
	if texts == nil {
		return nil
	}
	return errors.New(strings.Join(texts, "; "))
}
