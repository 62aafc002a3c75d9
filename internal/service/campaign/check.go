package campaign

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
)

const (
	// MaxWait is the longest wait that a request may ask for.
	MaxWait = time.Minute
	// maxIncarnation leaves room for returnMark and a sequence.
	maxIncarnation = 100
)

// Invalid returns the answer that lists the problems of a request.
func Invalid(err error) error { return api.InvalidFields("invalid-campaign", api.At(api.NoIndex, err)) }

// Check refuses a request from which an invalid event could follow.
func (e Election) Check(r *api.Campaign) error {
	err := errors.Join(
		journal.CheckGroup(e.Group), journal.CheckComponent(e.Component),
		journal.CheckName("candidate", r.Candidate), journal.CheckName("incarnation", r.Incarnation),
	)
	if err != nil {
		return Invalid(err)
	}

	c := &call{Election: e, Campaign: *r}
	err = new(c.event(c.joinData())).Validate()
	if len(r.Incarnation) > maxIncarnation || strings.Contains(r.Incarnation, returnMark) {
		problem := fmt.Sprintf("must have at most %d characters, and no %s", maxIncarnation, returnMark)
		err = errors.Join(err, &journal.FieldError{Field: "incarnation", Problem: problem})
	}
	if r.WaitMs < 0 || r.WaitMs > MaxWait.Milliseconds() {
		err = errors.Join(err, &journal.FieldError{Field: "waitMs", Problem: fmt.Sprintf("is not between 0 and %d", MaxWait.Milliseconds())})
	}
	if err != nil {
		return Invalid(err)
	}
	return nil
}
