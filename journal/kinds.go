package journal

import "github.com/leadership-journal/journald/policy"

// Kinds returns the names of all kinds of event, in the order of
// docs/events.md.
func Kinds() []string {
	return append(PublicKinds(), "takeover", "push", "yield", "hold", "stale", "alert", "clear",
		"checkpoint", "refusal")
}

// PublicKinds returns the kinds that services, observers and operators publish.
// Only journald publishes the others.
func PublicKinds() []string {
	return []string{
		// Reports by services and observers.
		"join", "leave", "grant", "revoke", "confirm", "ready", "release", "withdraw",
		"retry", "health", "watch",
		// Orders by operators.
		"transfer", "exclude", "include", "pause", "resume", "policy", "reject",
	}
}

// newData returns a new value to decode the data of the given kind into, or nil
// if there is no such kind.
func newData(kind string) Data {
	switch kind {
	case "join":
		return &Join{}
	case "leave":
		return &Leave{}
	case "grant":
		return &Grant{}
	case "revoke":
		return &Revoke{}
	case "confirm":
		return &Confirm{}
	case "ready":
		return &Ready{}
	case "release":
		return &Release{}
	case "withdraw":
		return &Withdraw{}
	case "retry":
		return &Retry{}
	case "health":
		return &Health{}
	case "watch":
		return &Watch{}
	}
	return newOrder(kind)
}

// newOrder continues newData with the orders of operators.
func newOrder(kind string) Data {
	switch kind {
	case "transfer":
		return &Transfer{}
	case "exclude":
		return &Exclude{}
	case "include":
		return &Include{}
	case "pause":
		return &Pause{}
	case "resume":
		return &Resume{}
	case "policy":
		// Members that the event omits keep their defaults.
		return &Policy{Policy: policy.Default()}
	case "reject":
		return &Reject{}
	}
	return newDecision(kind)
}

// newDecision continues newData with the kinds that only journald publishes.
func newDecision(kind string) Data {
	switch kind {
	case "takeover":
		return &Takeover{}
	case "push":
		return &Push{}
	case "yield":
		return &Yield{}
	case "hold":
		return &Hold{}
	case "stale":
		return &Stale{}
	case "alert":
		return &Alert{}
	case "clear":
		return &Clear{}
	case "checkpoint":
		return &Checkpoint{}
	case "refusal":
		return &Refusal{}
	}
	return nil
}
