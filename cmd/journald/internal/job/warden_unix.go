//go:build unix

package job

import (
	"bufio"
	"encoding/binary"
	"io"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
)

// GuardWork is the work of the guard's process, which must exit afterwards. For each term whose agent dies or
// misses a deadline, it calls stop until that succeeds, or until the agent or its successor has taken over.
func GuardWork(args []string, stop func(will []byte) bool) error {
	if len(args) == 0 {
		return errNoParent
	}
	own := inheritedPost(args[1:])
	p, err := openParent(args[0])
	if err != nil {
		return err
	}
	defer own.remove()
	g := warden{parent: p, post: own, stop: stop, wards: map[uint64]*ward{}, results: make(chan callResult)}
	g.run(readWorkOrders(p.orders))
	return nil
}

// warden is the loop of the guard's process. It never blocks on a hook or on the agent, so no term holds up another.
type warden struct {
	parent *parent
	post   post
	stop   func(will []byte) bool

	wards    map[uint64]*ward
	results  chan callResult
	isOrphan bool // the orders have ended
}

type callResult struct {
	ward       *ward
	hasStopped bool
}

func (g *warden) run(orders <-chan []ward) {
	for wait := checkEvery; !g.isOrphan || len(g.wards) > 0; wait = g.enforce() {
		select {
		case news, isOpen := <-orders:
			g.obey(news)
			if !isOpen {
				orders = nil
				g.loseAgent()
			}
		case r := <-g.results:
			r.ward.endCall(bootclock.Now(), r.hasStopped)
		case <-time.After(wait):
		}
	}
}

func (g *warden) obey(news []ward) {
	for _, n := range news {
		if w := g.wards[n.ID]; w != nil {
			w.obey(n.workOrder)
		} else if n.WillSize > 0 { // any other order has crossed the report that its term is done
			g.wards[n.ID] = new(n)
		}
	}
}

func (g *warden) loseAgent() {
	g.isOrphan = true
	for _, w := range g.wards {
		if w.Stage == stageWorking {
			w.Stage = stageAbandoned
		}
	}
}

// enforce does what is due, and returns the time until its next call.
func (g *warden) enforce() time.Duration {
	now := bootclock.Now()
	next := now + checkEvery
	isRelieved := g.isRelieved()
	for id, w := range g.wards {
		if isRelieved {
			w.Stage = stageDismissed
		}
		if w.isOverdue(now) {
			g.takeOver(w, now)
		}
		if w.nextCall() <= now {
			g.call(w, now)
		}
		if w.isDone() {
			delete(g.wards, id)
			g.report(workReport{ID: id, IsDone: true})
		}
		if w.Stage == stageWorking && !w.isTakenOver {
			next = min(next, w.StopAt)
		}
		next = min(next, w.nextCall())
	}
	return next - now
}

// isRelieved reports whether a restarted agent is waiting, and may take over the hooks that fail.
func (g *warden) isRelieved() bool {
	hasKnocked := g.post.takeKnock() // each time, since an old knock may be that of a process that is gone
	if !hasKnocked || !g.isOrphan {
		return false
	}
	for _, w := range g.wards {
		if !w.hasTriedAll() {
			return false
		}
	}
	return true
}

func (g *warden) takeOver(w *ward, now time.Duration) {
	g.report(workReport{ID: w.ID})
	if group := w.takeOver(now); group != 0 {
		_ = syscall.Kill(-group, syscall.SIGKILL) // it may have ended
	}
}

func (g *warden) call(w *ward, now time.Duration) {
	w.beginCall(now)
	go func() { g.results <- callResult{w, g.stop(w.will)} }()
}

// report does not wait, since a frozen agent lets the pipe fill up. Its goroutine ends with the process at the latest.
func (g *warden) report(r workReport) { go g.parent.report(r) }

// readWorkOrders passes on all orders that have arrived together, until the agent dies or closes the pipe.
func readWorkOrders(pipe io.Reader) <-chan []ward {
	orders := make(chan []ward)
	go func() { // ends with the process
		defer close(orders)
		var news []ward
		for r := bufio.NewReaderSize(pipe, 64<<10); ; {
			w, err := readWorkOrder(r)
			if err != nil {
				orders <- news
				return
			}
			if news = append(news, w); r.Buffered() == 0 {
				orders <- news
				news = nil
			}
		}
	}()
	return orders
}

func readWorkOrder(r io.Reader) (w ward, err error) {
	if err := binary.Read(r, binary.NativeEndian, &w.workOrder); err != nil {
		return w, err
	}
	w.will = make([]byte, w.WillSize)
	_, err = io.ReadFull(r, w.will)
	return w, err
}
