package generate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
)

const (
	batchSize  = 512
	candidates = 3 // in each group
	instance   = "journald-0"
)

// world simulates everything around a real projector: the services that report
// events, the journal that stores them, and the backends to which the projector
// publishes leaders. It alternates between a random event and the projector's
// response to it.
//
// It runs on one goroutine, with a virtual clock and seeded random numbers, so
// its records depend only on the [Source].
type world struct {
	random       *rand.Rand
	invalidEvery int
	now          time.Time
	sequence     uint64           // sequence of the newest record
	records      []journal.Record // the batch that nextRecords is building
	core         *projector.Core
	groups       []*group
	revisions    map[projector.Object]uint64 // revisions of the objects in the backends
}

// group is the state of the services in a group.
type group struct {
	name       string
	components []*component
	runs       [candidates]uint64 // latest health run of each candidate; 1 after it joins
}

func (g *group) hasJoined() bool { return g.runs != [candidates]uint64{} }

// component is a component's state as its services know it.
type component struct {
	name         string
	session      string // empty while there is no leader
	holder       string
	confirmCount uint64 // number of confirms in this session
}

func newWorld(s Source) *world {
	w := &world{
		random:       rand.New(rand.NewPCG(s.Seed, 1)), //nolint:gosec // made up, not secret
		invalidEvery: s.InvalidEvery,
		now:          time.Date(2026, 8, 1, 0, 0, 0, 0, time.UTC),
		revisions:    map[projector.Object]uint64{},
	}

	settings := projector.Settings{Defaults: policy.Default(), Groups: map[string]projector.Group{}}
	for i := range cmp.Or(s.Groups, 20) {
		g := &group{name: "cluster-" + strconv.Itoa(i)}
		for j := range cmp.Or(s.Components, 8) {
			g.components = append(g.components, &component{name: "service-" + strconv.Itoa(j)})
		}
		w.groups = append(w.groups, g)
		settings.Groups[g.name] = projector.Group{Policy: policy.Default(), Targets: targets()}
	}

	w.core = projector.NewCore(projector.Options{
		Instance:     instance,
		Settings:     settings,
		Random:       rand.New(rand.NewPCG(s.Seed, 2)), //nolint:gosec // made up, not secret
		PerComponent: func(_ string, spec journal.Target) bool { return spec.Kind == "zk" },
	})
	return w
}

func targets() []journal.Target {
	return []journal.Target{
		{Name: "cm", Kind: "k8s/configmap", Layout: "flink", Namespace: "prod", Object: "leaders"},
		{Name: "zk", Kind: "zk", Layout: "latch", Path: "/leaders/{component}"},
	}
}

// nextRecords returns the next records of the journal, at least batchSize.
func (w *world) nextRecords() ([]journal.Record, error) {
	w.records = nil
	for len(w.records) < batchSize {
		w.now = w.now.Add(time.Duration(1+w.random.IntN(400)) * time.Millisecond)
		if err := w.nextEvent(); err != nil {
			return nil, err
		}
		if err := w.runProjector(); err != nil {
			return nil, err
		}
	}
	return w.records, nil
}

// runProjector carries out the projector's work until there is none.
func (w *world) runProjector() error {
	const maxRounds = 1000 // guards against an endless loop
	for range maxRounds {
		monotonic := w.now.Sub(time.Unix(0, 0)) // the virtual clock is never reset
		work := w.core.Poll(w.now, monotonic)
		if len(work.Batches)+len(work.Pushes) == 0 && !work.Barrier {
			return nil
		}

		for _, b := range work.Batches {
			if err := w.appendBatch(b); err != nil {
				return err
			}
		}
		if work.Barrier { // the projector asks for the journal's last sequence
			w.core.Last(w.sequence)
		}
		for _, p := range work.Pushes {
			receipt, err := w.push(p)
			w.core.Pushed(p, receipt, err, w.now)
		}
	}
	return errors.New("the projector does not come to rest")
}

func (w *world) appendBatch(b projector.Batch) error {
	for i := range b.Events {
		if err := w.append(&b.Events[i]); err != nil {
			return err
		}
	}
	w.core.Appended(b.ID, w.sequence)
	return nil
}

var errRefused = errors.New("connection refused")

// push simulates a write to a backend. One in 50 fails.
func (w *world) push(p projector.Push) (projector.Receipt, error) {
	// Let each object start at a different revision.
	if w.revisions[p.Object] == 0 {
		w.revisions[p.Object] = uint64(len(w.revisions)+1) * 1000
	}
	if w.random.IntN(50) == 0 {
		return projector.Receipt{}, errRefused
	}

	w.revisions[p.Object]++
	return projector.Receipt{
		Revision: w.revisions[p.Object],
		Wrote:    true,
		Changed:  slices.Sorted(maps.Keys(p.Document.Entries)),
	}, nil
}

// append stores an event and passes it to the projector.
func (w *world) append(e *journal.Event) error {
	raw, err := e.Encode()
	if err != nil {
		return fmt.Errorf("make up a %s: %w", e.Data.Kind(), err)
	}
	w.store(e.Subject(), raw)
	return nil
}

// store stores a message, which may be invalid, and passes it to the projector.
func (w *world) store(subject string, raw []byte) {
	w.sequence++
	w.now = w.now.Add(time.Duration(w.random.IntN(1000)) * time.Microsecond)
	w.now = w.now.Add(time.Duration(w.random.IntN(1000)) * time.Nanosecond)
	w.records = append(w.records, journal.NewRecord(w.sequence, w.now, subject, raw))
	w.core.Apply(&w.records[len(w.records)-1])
}
