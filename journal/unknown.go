package journal

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/policy"
)

// The data types in this file keep unknown members at any depth, and refuse
// events without required members. The types of policies, targets, locks and
// leader infos can't keep them themselves: configuration files use these types
// too, and must refuse unknown members.

// unknownMembers keeps the members of an object that this version does not
// know. Unknown is a pointer to save space: most objects have none.
type unknownMembers struct {
	Unknown *jsontext.Value `json:",embed"`
}

// requiredMember decodes a member that must be present, but may be null.
type requiredMember[T any] struct {
	value    T
	jsonKind jsontext.Kind // kind of the JSON value; 0: the member is missing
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
		return &FieldError{"ready", "is missing; it is true or false"}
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
		w.Lock = &lockMember{*d.Lock, d.lockUnknown}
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
		d.Lock, d.lockUnknown = &w.Lock.Lock, w.Lock.unknownMembers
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
		w.Entry.value = &entryMember{*d.Entry, d.entryUnknown}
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
		return &FieldError{"entry", "is missing; it is what the target shows, or null for nothing"}
	}
	if e := w.Entry.value; e != nil {
		d.Entry, d.entryUnknown = &e.LeaderInfo, e.unknownMembers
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
	targets               []unknownMembers // one element for each target; nil: no target has unknown members
}

func (d *Policy) wire() any { return d.wireData() }

func (d *Policy) wireData() *policyData {
	w := &policyData{plainPolicy: (*plainPolicy)(d)}
	w.Policy.value = policyMember{
		Policy:         d.Policy,
		Health:         healthMember{d.Policy.Health, d.nestedUnknown.health},
		Lease:          leaseMember{d.Policy.Lease, d.nestedUnknown.lease},
		Approvals:      approvalsMember{d.Policy.Approvals, d.nestedUnknown.approvals},
		unknownMembers: d.nestedUnknown.policy,
	}
	if d.Targets == nil {
		return w
	}
	all := make([]targetMember, len(*d.Targets))
	for i, t := range *d.Targets {
		all[i].Target = t
		if i < len(d.nestedUnknown.targets) {
			all[i].unknownMembers = d.nestedUnknown.targets[i]
		}
	}
	w.Targets = &all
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
		return &FieldError{"policy", "is missing; it is the group's whole policy, and what it leaves out is as built in"}
	}
	p := &w.Policy.value
	d.Policy = p.Policy
	d.nestedUnknown = policyUnknown{policy: p.unknownMembers, health: p.Health.unknownMembers, lease: p.Lease.unknownMembers}
	d.Policy.Health, d.Policy.Lease = p.Health.Health, p.Lease.Lease
	d.Policy.Approvals, d.nestedUnknown.approvals = p.Approvals.Approvals, p.Approvals.unknownMembers
	if d.Targets = nil; w.Targets != nil {
		d.setTargets(*w.Targets)
	}
	return nil
}

func (d *Policy) setTargets(all []targetMember) {
	targets, unknown := make([]Target, len(all)), make([]unknownMembers, len(all))
	for i := range all {
		targets[i], unknown[i] = all[i].Target, all[i].unknownMembers
		if unknown[i].Unknown != nil {
			d.nestedUnknown.targets = unknown
		}
	}
	d.Targets = &targets
}
