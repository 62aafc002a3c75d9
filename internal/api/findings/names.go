package findings

import "github.com/leadership-journal/journald/view"

// The names of the findings about elections that are no alerts. Their comments are the entries of the runbook.
const (
	// Paused warns that a group has no failover until `journald resume`.
	Paused = "Paused"
	// LeaseExpired warns that a leader has lost its lease or lock, and nobody has taken over. NoLeader follows if that lasts.
	LeaseExpired = "LeaseExpired"
	// ReportsStopped warns that a leader has missed its reports. LeaderSilent follows if that lasts.
	ReportsStopped = "ReportsStopped"
	// NoSuccessor warns that nobody has led for `leaderlessAfter`, while no critical alert says so.
	NoSuccessor = view.AlertNoSuccessor
	// TransferOverdue warns that a scheduled transfer has not begun. `journald describe` says what keeps the successor from leading.
	TransferOverdue = "TransferOverdue"
	// ForcedTransfer warns that a leader fails its checks, and stays because a transfer to it was forced.
	ForcedTransfer = "ForcedTransfer"
	// TargetOutOfSync warns that a target may not show the leader. TargetFailing or PublishedDrift follows if that lasts.
	TargetOutOfSync = "TargetOutOfSync"
	// Refused warns of one client that keeps being refused, with the cause.
	Refused = "Refused"
	// Muted lists a mute. It and the findings that it holds back need no look.
	Muted = "Muted"
)
