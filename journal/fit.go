package journal

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"encoding/json/v2"
)

// maxEnvelope bounds the size of an event without its data.
const maxEnvelope = 4 << 10

// Fit shortens an observation in place so that it can be stored.
//
// An observation quotes an object that other systems can write, so its text may
// be too long or not UTF-8. Dropping it would hide the change. Instead, Fit
// replaces each unstorable entry, holder or participant with a digest, which
// still differs from the expected value. Valid parts are kept.
func (d *Watch) Fit() {
	if d.fits() {
		return
	}

	d.Sequence = min(d.Sequence, maxSafeInteger)
	d.Holder = fitText(d.Holder)
	if e := d.Entry; e != nil {
		probe := Watch{Target: d.Target, Holder: d.Holder, Entry: e}
		if !probe.fits() {
			text := fmt.Sprintln(e.Address, e.Session, e.Candidate, e.Properties)
			d.Entry = &LeaderInfo{Address: digest(strings.TrimSpace(text))}
		}
	}

	participants := make([]string, 0, len(d.Participants))
	for _, id := range d.Participants {
		participants = append(participants, fitText(id))
	}
	d.Participants = participants

	// Halve the list until it fits, reserving one element for a note on the
	// number of participants that were left out.
	for n := min(len(participants), maxListLength-1); n > 0 && !d.fits(); n /= 2 {
		note := fmt.Sprintf("… and %d more", len(participants)-n)
		d.Participants = slices.Concat(participants[:n], []string{note})
	}
}

// fits reports whether the observation is valid and small enough to be stored.
func (d *Watch) fits() bool {
	c := &checker{}
	d.validate(c)
	if c.joinedError() != nil {
		return false
	}
	text, err := json.Marshal(d)
	return err == nil && len(text) <= MaxSize-maxEnvelope
}

// fitText returns s if it can be stored, else its digest.
func fitText(s string) string {
	probe := Watch{Target: "any", Holder: s}
	if probe.fits() {
		return s
	}
	return digest(s)
}

// digest returns the beginning of s, its length and its hash.
func digest(s string) string {
	const maxLength = 256
	beginning := strings.ToValidUTF8(s[:min(len(s), maxLength)], "\ufffd")
	return fmt.Sprintf("%s… (%d bytes, SHA-256 %x)", beginning, len(s), sha256.Sum256([]byte(s)))
}
