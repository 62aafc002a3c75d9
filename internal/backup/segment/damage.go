package segment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/replay/export"
)

// Damage is the error for an object that is missing, changed, cold, or of another
// journal. A store that does not answer, or denies access, gives other errors.
type Damage struct {
	Sequence uint64 // the first record that it concerns
	Problem  string

	last   uint64 // the last such record
	object object // zero if it is missing
	isCold bool
}

func (d *Damage) Error() string { return d.Problem }

// Is lets an archive be treated as an exported file. Nothing is wrong with a cold object.
func (d *Damage) Is(target error) bool {
	if d.isCold {
		return target == blob.ErrCold
	}
	return target == export.ErrDamaged
}

// Last returns the last record that the damage concerns.
func (d *Damage) Last() uint64 { return d.last }

// IsDamage reports whether an error wraps a [Damage].
func IsDamage(err error) bool {
	_, ok := errors.AsType[*Damage](err)
	return ok
}

func (o object) damaged(problem any) error {
	return &Damage{
		Sequence: o.after + 1, Problem: fmt.Sprintf("%s: %v", o.name(), problem),
		last: o.last, object: o, isCold: problem == any(blob.ErrCold),
	}
}

// Distrust makes the next writer store the records of an object again, as far as
// the live journal has them. It ignores an error that names no object.
func (a *Archive) Distrust(err error) {
	if d, ok := errors.AsType[*Damage](err); ok && d.object.last > 0 {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.distrusted[d.object] = true
	}
}

// distrustedIn returns the objects of a listing that were passed to Distrust.
func (a *Archive) distrustedIn(c catalog) []object {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c), func(o object) bool { return !a.distrusted[o] })
}

// Recheck returns the first damage after the accepted loss for which a distrusted
// object has the only copy. It trusts one again that was put back.
func (a *Archive) Recheck(ctx context.Context) error {
	c := a.catalog()
	distrusted := a.distrustedIn(c)
	for _, o := range distrusted {
		if c.without(distrusted).missing(max(o.after, a.AcceptedLoss()), o.last) == nil {
			continue
		}
		if _, err := a.verify(ctx, o, discard); err == nil {
			a.trust(o)
		} else if !errors.Is(err, blob.ErrCold) {
			return err
		}
	}
	return nil
}

func (a *Archive) trust(o object) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.distrusted, o)
}

// lossPrefix begins the name of the object that accepts a loss. It is in the archive
// itself, so a share that is not mounted never passes for a pruned one.
const lossPrefix = tailsFolder + "/lost-up-to-"

// AcceptLoss notes that records up to a sequence may be gone. Those that are left stay readable.
func (a *Archive) AcceptLoss(ctx context.Context, last uint64) error {
	if err := a.Create(ctx); err != nil {
		return err
	}
	return a.put(ctx, fmt.Sprint(lossPrefix, last), []byte("written by journald accept-loss\n"))
}

// AcceptedLoss returns the highest such sequence in the last listing, or 0.
func (a *Archive) AcceptedLoss() uint64 { return a.accepted.Load() }

// parseLoss returns 0 for the names of other objects.
func parseLoss(name string) uint64 {
	last, err := strconv.ParseUint(strings.TrimPrefix(name, lossPrefix), 10, 63)
	if err != nil {
		return 0
	}
	return last
}
