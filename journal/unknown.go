package journal

import (
	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/policy"
)

// A newer publisher may add JSON members that this version doesn't know, and
// they must survive decoding and encoding. At the top level of an event's data,
// embedding unknownMembers is enough for that. It needs encoding/json/v2: the first
// version drops unknown members, ignores the case of names, and accepts repeated ones.
//
// The nested types (policies, targets, locks, leader info) don't embed it:
// configuration files share such types, and must reject unknown members. So a
// kind with nested objects keeps their unknown members in a private field, and
// is encoded through a wire form that puts the two together. For Grant:
//
//	plainGrant  Grant without its JSON methods, which would recurse
//	lockMember  a Lock together with its unknown members
//	grantData   the wire form: plainGrant, with Lock shadowed by a lockMember
//
// The same methods detect a missing member where its zero value would be valid.

// unknownMembers keeps the members of an object that this version does not
// know. Unknown is a pointer to save space: most objects have none.
type unknownMembers struct {
	Unknown *jsontext.Value `json:",embed"`
}

// requiredMember decodes a member that must be present, but may be null.
type requiredMember[T any] struct {
	value    T
	jsonKind jsontext.Kind // 0 if the member is missing
}

// UnmarshalJSONFrom reads the value, and remembers that the member is present.
func (s *requiredMember[T]) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	s.jsonKind = dec.PeekKind()
	return json.UnmarshalDecode(dec, &s.value)
}

// MarshalJSONTo writes the value.
func (s *requiredMember[T]) MarshalJSONTo(enc *jsontext.Encoder) error {
	return json.MarshalEncode(enc, &s.value)
}

// UnmarshalJSONFrom refuses data without the member ready.
func (d *Ready) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain Ready
	w := struct {
		*plain
		Ready *bool `json:"ready"`
	}{plain: (*plain)(d)}
	if err := json.UnmarshalDecode(dec, &w); err != nil {
		return err
	}

	if w.Ready == nil {
		return &FieldError{Field: "ready", Problem: "is missing; it is true or false"}
	}
	d.Ready = *w.Ready
	return nil
}

type (
	plainGrant Grant
	lockMember struct {
		Lock
		unknownMembers
	}
	grantData struct {
		*plainGrant
		Lock *lockMember `json:"lock,omitzero"`
	}
)

// wire returns the data as it is encoded, with all unknown members.
func (d *Grant) wire() any {
	w := &grantData{plainGrant: (*plainGrant)(d)}
	if d.Lock != nil {
		w.Lock = &lockMember{Lock: *d.Lock, unknownMembers: d.lockUnknown}
	}
	return w
}

// MarshalJSONTo writes the data with the lock's unknown members.
func (d *Grant) MarshalJSONTo(enc *jsontext.Encoder) error {
	return json.MarshalEncode(enc, d.wire())
}

// UnmarshalJSONFrom keeps the lock's unknown members.
func (d *Grant) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	w := grantData{plainGrant: (*plainGrant)(d)}
	if err := json.UnmarshalDecode(dec, &w); err != nil {
		return err
	}
	if w.Lock != nil {
		d.Lock = &w.Lock.Lock
		d.lockUnknown = w.Lock.unknownMembers
	}
	return nil
}

type (
	plainWatch  Watch
	entryMember struct {
		LeaderInfo
		unknownMembers
	}
	watchData struct {
		*plainWatch
		Entry requiredMember[*entryMember] `json:"entry"`
	}
)

func (d *Watch) wire() any {
	w := &watchData{plainWatch: (*plainWatch)(d)}
	if d.Entry != nil {
		w.Entry.value = &entryMember{LeaderInfo: *d.Entry, unknownMembers: d.entryUnknown}
	}
	return w
}

// MarshalJSONTo writes the data with the entry's unknown members.
func (d *Watch) MarshalJSONTo(enc *jsontext.Encoder) error {
	return json.MarshalEncode(enc, d.wire())
}

// UnmarshalJSONFrom refuses data without the member entry. Without this check
// it would look like an observation of an erased entry.
func (d *Watch) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	w := watchData{plainWatch: (*plainWatch)(d)}
	if err := json.UnmarshalDecode(dec, &w); err != nil {
		return err
	}

	if w.Entry.jsonKind == 0 && !d.Gap {
		return &FieldError{
			Field:   "entry",
			Problem: "is missing; it is what the target shows, or null for nothing",
		}
	}
	if e := w.Entry.value; e != nil {
		d.Entry = &e.LeaderInfo
		d.entryUnknown = e.unknownMembers
	}
	return nil
}

type (
	plainPolicy  Policy
	healthMember struct {
		policy.Health
		unknownMembers
	}
	leaseMember struct {
		policy.Lease
		unknownMembers
	}
	approvalsMember struct {
		policy.Approvals
		unknownMembers
	}
	policyMember struct {
		policy.Policy
		Health    healthMember    `json:"health"`
		Lease     leaseMember     `json:"lease"`
		Approvals approvalsMember `json:"approvals,omitzero"`
		unknownMembers
	}
	targetMember struct {
		Target
		unknownMembers
	}
	policyData struct {
		*plainPolicy
		Policy  requiredMember[policyMember] `json:"policy"`
		Targets *[]targetMember              `json:"targets,omitzero"`
	}
)

// IsZero reports whether the member can be omitted.
func (m approvalsMember) IsZero() bool { return m.Approvals.IsZero() && m.Unknown == nil }

// policyUnknown keeps the unknown members inside a policy event's policy and
// targets.
type policyUnknown struct {
	policy, health, lease unknownMembers
	approvals             unknownMembers
	targets               []unknownMembers // one per target, or nil if none has any
}

func (d *Policy) wire() any { return d.wireData() }

func (d *Policy) wireData() *policyData {
	w := &policyData{plainPolicy: (*plainPolicy)(d)}
	w.Policy.value = policyMember{
		Policy: d.Policy,
		Health: healthMember{Health: d.Policy.Health, unknownMembers: d.nestedUnknown.health},
		Lease:  leaseMember{Lease: d.Policy.Lease, unknownMembers: d.nestedUnknown.lease},
		Approvals: approvalsMember{
			Approvals:      d.Policy.Approvals,
			unknownMembers: d.nestedUnknown.approvals,
		},
		unknownMembers: d.nestedUnknown.policy,
	}
	if d.Targets == nil {
		return w
	}

	targets := make([]targetMember, len(*d.Targets))
	for i, t := range *d.Targets {
		targets[i].Target = t
		if i < len(d.nestedUnknown.targets) {
			targets[i].unknownMembers = d.nestedUnknown.targets[i]
		}
	}
	w.Targets = &targets
	return w
}

// MarshalJSONTo writes the whole policy, with all unknown members.
func (d *Policy) MarshalJSONTo(enc *jsontext.Encoder) error {
	return json.MarshalEncode(enc, d.wireData())
}

// UnmarshalJSONFrom reads the data. Omitted members of the policy keep their
// values in d.
func (d *Policy) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	w := d.wireData()
	if err := json.UnmarshalDecode(dec, w); err != nil {
		return err
	}
	if k := w.Policy.jsonKind; k == 0 || k == jsontext.KindNull {
		return &FieldError{
			Field:   "policy",
			Problem: "is missing; it is the group's whole policy, and what it leaves out is as built in",
		}
	}

	// Split the wire form into the settings and their unknown members.
	p := &w.Policy.value
	d.Policy = p.Policy
	d.Policy.Health = p.Health.Health
	d.Policy.Lease = p.Lease.Lease
	d.Policy.Approvals = p.Approvals.Approvals
	d.nestedUnknown = policyUnknown{
		policy:    p.unknownMembers,
		health:    p.Health.unknownMembers,
		lease:     p.Lease.unknownMembers,
		approvals: p.Approvals.unknownMembers,
	}

	d.Targets = nil
	if w.Targets != nil {
		d.setTargets(*w.Targets)
	}
	return nil
}

// setTargets stores decoded targets, and their unknown members if there are
// any.
func (d *Policy) setTargets(members []targetMember) {
	targets, unknown := make([]Target, len(members)), make([]unknownMembers, len(members))
	for i := range members {
		targets[i], unknown[i] = members[i].Target, members[i].unknownMembers
		if unknown[i].Unknown != nil {
			d.nestedUnknown.targets = unknown
		}
	}
	d.Targets = &targets
}
