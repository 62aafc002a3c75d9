package view

import (
	"reflect"
	"slices"
	"strconv"
	"time"
)

// This file changes the dates in the state after a [ClockStep]. It finds them by reflection, so
// that a new field can't be overlooked. A time is taken for the date of a past event, unless
// its field has the tag clock:"-".

// moveDatesBack gives the time after a step to all events that would lie in the future.
// Timers that count from them start again.
func (v *View) moveDatesBack(step *ClockStep) {
	moved := map[string]time.Time{}
	for _, g := range v.groups {
		v.freezeReleasedFold(g, step)
		g.moveDeadlinesBack(step)
		v.redate(g, func(path []byte, _ *Component, at time.Time) time.Time {
			if at.Before(step.To) {
				return at
			}
			if step.AheadSince == 0 {
				moved[string(path)] = at
			}
			return step.To
		})
	}
	v.clock.Moved = moved
}

// restoreDates takes moveDatesBack back, and corrects the dates since.
func (v *View) restoreDates(step *ClockStep) {
	for _, g := range v.groups {
		if g.PausedBy >= step.Sequence {
			g.PausedTill = step.Corrected(g.PausedTill)
		}
		for _, k := range g.Candidates {
			if k.ExcludedBy >= step.Sequence {
				k.ExcludedUntil = step.Corrected(k.ExcludedUntil)
			}
		}
		v.redate(g, func(path []byte, c *Component, at time.Time) time.Time {
			isOfNewTerm := c != nil && c.Epoch == step.Sequence
			if original, ok := v.clock.Moved[string(path)]; ok && at.Equal(step.To) && !isOfNewTerm {
				return original
			}
			return step.Corrected(at)
		})
		for _, c := range g.Components {
			v.restoreEndedTerm(g, c, step)
		}
	}
}

// restoreEndedTerm restores the start of the term that was open at a step, if it has become a session since.
func (v *View) restoreEndedTerm(g *Group, c *Component, step *ClockStep) {
	i := slices.IndexFunc(c.Sessions, func(s Session) bool { return s.Epoch != 0 && s.Epoch < step.Sequence && s.Ended >= step.Sequence })
	if since, ok := v.clock.Moved[strconv.Quote(g.Name)+".Components"+strconv.Quote(c.Name)+".Term.Since"]; ok && i >= 0 {
		c.Sessions[i].Since = timestampOf(since)
	}
}

// moveDeadlinesBack leaves the deadlines that were set by the old clock the time that they had left.
// An operator's deadline counts as such if it was ordered while the clock was ahead, and is as far ahead.
func (g *Group) moveDeadlinesBack(step *ClockStep) {
	move := func(deadline *time.Time) {
		if !deadline.IsZero() {
			*deadline = deadline.Add(step.To.Sub(step.From))
		}
	}
	moveOrdered := func(deadline *time.Time, sequence uint64) {
		if step.AheadSince != 0 && sequence >= step.AheadSince && deadline.After(step.From) &&
			deadline.Sub(step.From) < step.From.Sub(step.To) {
			move(deadline)
		}
	}
	moveOrdered(&g.PausedTill, g.PausedBy)
	for _, k := range g.Candidates {
		moveOrdered(&k.ExcludedUntil, k.ExcludedBy)
	}
	for i := range g.Pending {
		move(&g.Pending[i].Until)
	}
	for _, c := range g.Components {
		if t := c.handoverState().Transfer; t != nil {
			move(&t.Until)
		}
	}
}

// dateChange returns the new value of a date. c is nil unless it belongs to a component.
type dateChange func(path []byte, c *Component, at time.Time) time.Time

// redate changes all dates of a group, and drops what was derived from them.
func (v *View) redate(g *Group, change dateChange) {
	change.walk([]byte(strconv.Quote(g.Name)), nil, reflect.ValueOf(g))
	g.hashCache.valid, g.queue.alertsAt, g.queue.yields = false, time.Time{}, nil
	v.RequeueGroup(g.Name)
	g.queue.groupQueuedAt = v.time
	for i := range g.queue.unsifted {
		g.queue.unsifted[i].since, g.queue.unsifted[i].isCachedHashValid = timestampOf(v.time), false
	}
}

func (change dateChange) walk(path []byte, c *Component, value reflect.Value) {
	switch kind := value.Kind(); {
	case kind == reflect.Pointer && !value.IsNil():
		change.walk(path, c, value.Elem())
	case kind == reflect.Slice:
		for i := range value.Len() {
			change.walk(strconv.AppendInt(path, int64(i), 10), c, value.Index(i))
		}
	case kind == reflect.Map:
		for key, element := range value.Seq2() {
			copied := reflect.New(element.Type()).Elem()
			copied.Set(element)
			if change.walk(strconv.AppendQuote(path, key.String()), c, copied); element.Kind() == reflect.Struct {
				value.SetMapIndex(key, copied)
			}
		}
	case kind == reflect.Struct, kind == reflect.Int64:
		change.visit(path, c, value)
	}
}

func (change dateChange) visit(path []byte, c *Component, value reflect.Value) {
	switch p := value.Addr().Interface().(type) {
	case *time.Time:
		*p = change(path, c, *p)
	case *timestamp:
		*p = timestampOf(change(path, c, p.time()))
	case *Component:
		c = p
	}
	// Types of other packages are parts of events, which others read too.
	if value.Kind() != reflect.Struct || value.Type().PkgPath() != reflect.TypeFor[View]().PkgPath() {
		return
	}
	for i := range value.NumField() {
		if field := value.Type().Field(i); field.IsExported() && field.Tag.Get("clock") != "-" {
			change.walk(append(append(path, '.'), field.Name...), c, value.Field(i))
		}
	}
}
