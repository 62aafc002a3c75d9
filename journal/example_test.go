package journal_test

import (
	"fmt"
	"log"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Encode a grant for NATS: its subject, its header Nats-Msg-Id and its body. By
// Lock and Follows journald orders the terms, however late their events arrive.
func Example() {
	grant := journal.Event{
		ID:        "grant-1",
		Source:    "candidate/web-2",
		Group:     "shop",
		Component: "web",
		Time:      time.Date(2026, time.August, 1, 10, 0, 0, 0, time.UTC),
		Data:      &journal.Grant{Candidate: "web-2", Session: "S2", Lock: &journal.Lock{Kind: "lease", Revision: 12}, Follows: "S1"},
	}
	body, err := grant.Encode()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n%s\n%s\n", grant.Subject(), grant.MessageID(), body)
	// Output:
	// leadership.shop.web.grant
	// candidate/web-2|grant-1
	// {"specversion":"1.0","id":"grant-1","source":"candidate/web-2","type":"leadership.grant.v1","subject":"shop/web","time":"2026-08-01T10:00:00Z","data":{"candidate":"web-2","session":"S2","follows":"S1","lock":{"kind":"lease","revision":12}}}
}
