package backup

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/journal"
)

// Each takeover record says where its journal shows that it is alive. So every copy of the
// records leads to the original, also an exported file, and one of a journal without an archive.

// A real restore and a start on another machine wait this long for an address that is gone.
const probeDialTimeout, probeTimeout = time.Second, 3 * time.Second

// maxLocations limits the requests that one record can cause.
const maxLocations = 8

// restoredTakeoverKey is in the stream's metadata from a restore until the journal is first active. Its value
// is the sequence of the restore's takeover, which is only in the archive, and has the origin of the backup.
const restoredTakeoverKey = "journald-restored-takeover"

// Origin returns the origin for the takeovers of an instance whose HTTP API has these URLs.
func (o *Owner) Origin(urls []string) *journal.Origin {
	origin := &journal.Origin{Journal: string(o.identity())}
	for _, address := range append([]string{o.Location}, urls...) {
		if address != "" && len(origin.Locations) < maxLocations {
			origin.Locations = append(origin.Locations, journal.Location{Address: address})
		}
	}
	return origin
}

// AnswerCopy returns the journal's identity if it has that id and an active instance, and otherwise "".
func (o *Owner) AnswerCopy(ctx context.Context, id string) string {
	if id != o.identity().ID() || !o.hasActiveInstance(ctx) {
		return ""
	}
	return string(o.identity())
}

// newestOrigin is zero if the takeover has been cut or can't be read, since the archive is asked anyway.
func (o *Owner) newestOrigin(ctx context.Context) journal.Origin {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	var records []journal.Record
	sequence, err := o.Log.LastOn(ctx, journal.Subject("_", "", "takeover"))
	if err == nil && sequence == 0 {
		var text string
		text, err = identity.Lookup(ctx, o.Log.JetStream(), restoredTakeoverKey)
		sequence, _ = strconv.ParseUint(text, 10, 64) // 0 without one
	}
	if sequence != 0 {
		records, err = o.Log.Read(ctx, sequence, 1)
	}
	if err != nil {
		o.Logger.WarnContext(ctx, noOrigin, "error", err)
	}
	return originAfter(journal.Origin{}, records)
}

const noOrigin = "the newest takeover can't be read, so only the archive shows whether this journal runs elsewhere"

func originAfter(origin journal.Origin, records []journal.Record) journal.Origin {
	for i := range records {
		if takeover, ok := records[i].Event.Data.(*journal.Takeover); ok {
			origin = *cmp.Or(takeover.Origin, &journal.Origin{})
		}
	}
	return origin
}

// findOriginal is like [Opener.FindLiving], and asks the locations of an origin at the same time.
func (open Opener) findOriginal(ctx context.Context, origin journal.Origin, archives ...string) *segment.Mark {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	id := identity.Parse(origin.Journal).ID()
	locations := origin.Locations[:min(len(origin.Locations), maxLocations)]
	answers := make(chan *segment.Mark, len(locations)+1)
	go func() { answers <- open.FindLiving(ctx, archives...) }()
	for _, l := range locations {
		if isURL(l.Address) {
			l.Address += "#" + id
		}
		go func() {
			m := open.FindLiving(ctx, l.Address)
			if m != nil && m.Journal.ID() != id { // on this machine the path is another journal's
				m = nil
			}
			answers <- m
		}()
	}
	for range cap(answers) {
		if m := <-answers; m != nil {
			return m
		}
	}
	return nil
}

func isURL(location string) bool {
	return strings.HasPrefix(location, "http://") || strings.HasPrefix(location, "https://")
}

// probe asks an HTTP API whether it serves the journal whose id is the URL's fragment. It sends no credentials.
//
// It verifies no certificate. So whoever controls the old address of a journal that has moved can pose as the
// original, and keep that journal passive until `journald promote --force`.
func probe(ctx context.Context, location string) *segment.Mark {
	u, err := url.Parse(location)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.Scheme+"://"+u.Host+"/livez", nil)
	if err != nil {
		return nil
	}
	request.Host = "localhost" // which an instance accepts on each of its addresses
	request.Header.Set(api.JournalHeader, u.Fragment)
	transport := &http.Transport{
		DialContext: (&net.Dialer{Timeout: probeDialTimeout}).DialContext, DisableKeepAlives: true,
		// The original's certificate need not name the address, nor be signed by a CA that a copy has.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, //nolint:gosec // see above
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	served := identity.Parse(response.Header.Get(api.JournalHeader))
	if served == "" || served.ID() != u.Fragment {
		return nil
	}
	return &segment.Mark{Claim: segment.Claim{}.Next(served), Location: location}
}
