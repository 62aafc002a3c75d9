package projector_test

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
)

// Step a core by hand, as a Projector does with a real log. The events of web-1
// arrive last, but its lock revision is lower, so the core publishes web-2.
func Example() {
	core := projector.NewCore(projector.Options{
		Instance: "a",
		Settings: projector.Settings{Defaults: policy.Default()},
		Leaders:  true, // the built-in bucket is the only target
		Random:   rand.New(rand.NewPCG(1, 1)),
	})
	now, sequence := time.Now().UTC(), uint64(0)
	apply := func(e journal.Event) {
		sequence++
		e.ID, e.Time = fmt.Sprint(sequence), now
		core.Apply(&journal.Record{Sequence: sequence, Time: now, Subject: e.Subject(), Event: e})
	}
	report := func(name, session string, revision uint64) {
		for _, data := range []journal.Data{
			&journal.Grant{Candidate: name, Session: session, Lock: &journal.Lock{Kind: "lease", Revision: revision}},
			&journal.Confirm{Candidate: name, Session: session, Address: "http://" + name + ":8080", Attempt: 1},
		} {
			apply(journal.Event{Source: "candidate/" + name, Group: "shop", Component: "web", Data: data})
		}
	}

	apply(journal.Event{Source: "projector/a", Group: "_", Data: &journal.Takeover{Instance: "a"}})
	core.Lead(sequence)
	report("web-2", "S2", 12)
	report("web-1", "S1", 11)

	for work := core.Poll(now, 0); len(work.Batches)+len(work.Pushes) > 0; work = core.Poll(now, 0) {
		for _, batch := range work.Batches { // its own decisions, here the group's policy
			for _, e := range batch.Events {
				apply(e)
			}
			core.Appended(batch.ID, sequence)
		}
		for _, push := range work.Pushes {
			fmt.Println("write", push.Document.Entries["web"].Leader.Address, "with the fence", push.Document.Sequence)
		}
	}
	// Output: write http://web-2:8080 with the fence 3
}
