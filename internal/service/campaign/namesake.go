package campaign

import (
	"strconv"
	"strings"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/view"
)

// A new process takes the name of a standby at once, and that of a leader when
// its term is over. The journal never readmits a replaced incarnation, but the
// "new" process may be a late request of a dead one. So the replaced process
// waits, and returns as ID~N when the other one has left or stopped renewing.

const returnMark = "~"

func (c *call) isOwn(incarnation string) bool {
	id, _, _ := strings.Cut(incarnation, returnMark)
	return id == c.Incarnation
}

// joiningIncarnation is the same for all copies of a request.
func (c *call) joiningIncarnation() string {
	switch {
	case c.isMember:
		return c.holder
	case c.wasReplaced:
		return c.Incarnation + returnMark + strconv.FormatUint(c.heard, 10)
	}
	return c.Incarnation
}

func (c *call) readNamesakes(g *view.Group) {
	for _, led := range g.LedBy(c.Candidate) {
		t := led.Term
		if t.Released || (c.isMember && t.Incarnation == c.holder) {
			continue
		}
		c.namesakeEpoch = max(c.namesakeEpoch, t.Epoch)
		if t.Stopped != 0 || t.Incarnation != c.holder {
			c.lapsedEpoch = max(c.lapsedEpoch, t.Epoch)
		}
	}
}

// yieldsName reports whether another process keeps the name for now.
func (c *call) yieldsName(key alive.Entry) bool {
	if c.isMember {
		return false
	}
	c.deferredTo = c.namesakeMark()
	if c.namesakeEpoch > max(c.lapsedEpoch, key.Until) {
		return true
	}
	if !c.wasReplaced {
		return false
	}
	if c.last.peeked != c.next.peeked {
		return true
	}
	c.next.silence = c.last.silence + min(c.cursorAge(), c.interval())
	return c.joined != 0 && key.Until == 0 && c.next.silence < validity(c.lease())
}

// namesakeMark changes when the name may have become free.
func (c *call) namesakeMark() [3]uint64 { return [3]uint64{c.joined, c.namesakeEpoch, c.lapsedEpoch} }

func (c *call) hasNamesakeChanged() bool {
	return c.deferredTo != c.namesakeMark() || (c.joined == 0 && c.last.peeked != c.next.peeked)
}
