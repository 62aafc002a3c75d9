package keys

import (
	"context"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
)

// selection names the elections of an earlier run, since a store may hide a key that journald may no longer read.
func (o *observation) selection() Selection {
	s := Selection{
		Election: func(name string, k *Key) string {
			election, _ := o.elections.classify(name, k)
			return election
		},
		IsListed: func(election string) bool { return o.recorder.IsListed(o.key(election)) },

		IsExcluded: func(name string) bool { return o.elections.isExcluded(escape(name)) },
	}
	for _, key := range o.inherited {
		if !o.isLeftOut(key) {
			s.Inherited = append(s.Inherited, unescape(o.path(key)))
		}
	}
	return s
}

func (o *observation) isLeftOut(inherited observer.Key) bool {
	return o.rescoped || o.key(unescape(o.path(inherited))) != inherited || o.elections.isExcluded(o.path(inherited))
}

// endUnlisted ends the inherited elections that are missing from the first complete report. They
// lost their keys while journald was not running, are no longer in scope, or were taken for locks by an older version.
func (o *observation) endUnlisted(ctx context.Context, at time.Time) error {
	if o.inherited == nil {
		return nil
	}
	listed, skipped := map[observer.Key]bool{}, map[observer.Key]bool{}
	for election := range o.elections.keys {
		listed[o.key(election)] = true
	}
	for name, owner := range o.elections.skipped {
		skipped[o.key(strings.TrimSuffix(name, "/"+owner))] = true
	}

	for _, key := range o.inherited {
		var err error
		switch {
		case listed[key]:
		case skipped[key], o.isLeftOut(key):
			err = o.recorder.Exclude(ctx, key, at)
		default:
			err = o.refresh(ctx, unescape(o.path(key)), at)
		}
		if err := o.skipInvalid(key.Component, err); err != nil {
			return err
		}
	}
	o.inherited = nil
	return nil
}
