package natslog

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/internal/nats/natsapi"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/journal"
)

const (
	// subjects matches the subject of every event.
	subjects = natsnames.JournalToken + ".>"
	// duplicateWindow is how long JetStream remembers a message id.
	duplicateWindow = 2 * time.Minute
	// maxMessageSize is the size of the largest event, plus room for headers.
	maxMessageSize = journal.MaxSize + 4<<10
	// unlimited turns off a limit of a stream.
	unlimited = -1
)

// ErrMissing means that the servers have no journal, although one is
// [Options.Known] to exist.
var ErrMissing = errors.New("the journal is missing")

// streamConfig returns the configuration for a new journal: an append-only
// stream on disk that never drops a record, and refuses new ones when it is
// full.
func (o *Options) streamConfig() jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name:               Name,
		Description:        "the leadership journal",
		Subjects:           []string{subjects},
		Storage:            jetstream.FileStorage,
		Retention:          jetstream.LimitsPolicy,
		Replicas:           o.Replicas,
		Discard:            jetstream.DiscardNew,
		MaxBytes:           o.MaxBytes,
		MaxMsgs:            unlimited,
		MaxMsgsPerSubject:  unlimited,
		MaxConsumers:       unlimited,
		MaxMsgSize:         maxMessageSize,
		DenyDelete:         true,
		DenyPurge:          true,
		AllowAtomicPublish: true,
		Duplicates:         duplicateWindow,
	}
}

// openStream creates the journal's stream, or opens the existing one.
//
// An operator may have created or edited that stream, and many JetStream
// settings would silently lose or alter records. openStream refuses such a
// stream, with an error that explains how to repair it. The only setting that
// it changes itself is the size.
func (l *Log) openStream(ctx context.Context) error {
	want := l.opts.streamConfig()
	if l.opts.Existing {
		return l.findStream(ctx)
	}

	// The check may outlast an attempt, so it has the whole time.
	room := &roomCheck{Log: l}
	defer room.release(ctx)
	checkRoom := sync.OnceValue(func() error { return room.check(ctx) })

	return l.retry(ctx, "open the stream", func(ctx context.Context) (err error) {
		if err := l.checkInbox(); err != nil {
			return err
		}
		if l.opts.Retention {
			if err := SettleRebuild(ctx, l.js, l.opts.Instance, l.logger); err != nil {
				return err
			}
		}
		l.stream, err = l.js.Stream(ctx, Name)
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			l.stream, err = l.createStream(ctx, want, checkRoom)
		}
		if err == nil {
			err = l.finishBeginning(ctx)
		}
		if err != nil {
			return err
		}
		if HasRetention(l.stream.CachedInfo()) && !l.opts.Retention {
			return errors.New("the journal has retention, which can't be switched off: set archive.location and retention.keep again")
		}

		have, want := l.stream.CachedInfo().Config, want
		if l.opts.Server != nil {
			want.MaxBytes = l.wantedSize(ctx, math.MaxInt64)
			want.Replicas = 1 // an embedded cluster adds replicas when it has the members
		}
		if unmet := unmetRequirements(&have, &want); len(unmet) > 0 {
			return &unmetRequirementsError{unmet: unmet}
		}
		if err := l.checkNewStreamsAreSafe(); err != nil && l.opts.Retention && !HasRetention(l.stream.CachedInfo()) {
			return err
		}
		return l.resize(ctx)
	})
}

// createStream creates the stream, unless it would take the place of a lost journal.
func (l *Log) createStream(ctx context.Context, config jetstream.StreamConfig, checkRoom func() error) (jetstream.Stream, error) {
	switch o := &l.opts; {
	case o.Restoring:
		config = restoringConfig(config)
	case o.Known && o.Importing:
		config.Metadata = map[string]string{ImportedMetadata: "1"} // at least
	case o.Known:
		return nil, fmt.Errorf("%w: %w", ErrMissing, jetstream.ErrStreamNotFound)
	case o.Guard != nil && !o.Importing:
		if err := o.Guard.MayCreateJournal(ctx); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrMissing, err)
		}
	}
	if l.opts.cannotKnowSync() {
		return nil, errUnknownSync
	}
	if l.opts.BeforeCreate != nil {
		if err := l.opts.BeforeCreate(ctx, l.js); err != nil {
			return nil, err
		}
	}
	if err := l.checkNewStreamsAreSafe(); err != nil {
		return nil, err
	}
	if err := checkRoom(); err != nil {
		return nil, err
	}
	config = identity.With(config, natsapi.GatewayMetadata, natsapi.ForAllClients) // see RedirectOldClients
	config.MaxBytes = l.wantedSize(ctx, 0)
	return l.createWithIdentity(ctx, l.opts.withBeginning(config))
}

// findStream checks the existing stream. It does not create one.
func (l *Log) findStream(ctx context.Context) error {
	err := l.retry(ctx, "open the stream", func(ctx context.Context) (err error) {
		if l.stream, err = l.js.Stream(ctx, Name); err == nil && isBeginning(l.stream.CachedInfo()) {
			return errLeaderless // a journald is about to open it
		}
		return err
	})
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return fmt.Errorf("there is no stream %s at %s: start a journald first, which makes it: %w",
			Name, redact.Servers(l.nc.ConnectedUrl()), err)
	}
	if err != nil {
		return err
	}

	have := l.stream.CachedInfo().Config
	want := l.opts.streamConfig()
	if have.Metadata[natsapi.GatewayMetadata] == natsapi.ForAllClients {
		have.Subjects = want.Subjects // they differ during a rebuild
	}
	if unmet := unmetRequirements(&have, &want); len(unmet) > 0 {
		return &unmetRequirementsError{unmet: unmet}
	}
	return nil
}

// unmetRequirementsError lists the requirements of the journal that a stream
// does not meet.
type unmetRequirementsError struct{ unmet []streamRequirement }

// Error lists all unmet requirements. It contains a single command that changes
// all settings that can be changed, because some are valid only together.
func (e *unmetRequirementsError) Error() string {
	var text, flags, immutable strings.Builder
	text.WriteString("stream " + Name + " is weaker than the journal needs:")
	for _, r := range e.unmet {
		fmt.Fprintf(&text, "\n  %s is %v, must be %v: %s", r.field, r.have, r.want, r.consequence)
		if r.repairFlag == "" {
			immutable.WriteString(" " + r.field)
		} else {
			flags.WriteString(" " + r.repairFlag)
		}
	}

	if immutable.Len() > 0 {
		return text.String() + "\nNo edit changes" + immutable.String() + ": take another account for the journal. " +
			"Only if nobody needs its records, remove the stream, and journald makes a new one."
	}
	return text.String() + "\nRun: nats stream edit " + Name + flags.String()
}

// unmetRequirements returns the requirements that a stream does not meet.
func unmetRequirements(have, want *jetstream.StreamConfig) []streamRequirement {
	if have.Metadata[RetentionMetadata] != "" {
		have = new(*have)
		if have.DenyPurge = true; slices.Contains(have.Subjects, closedSubject) { // journald itself purges and opens it
			have.Subjects = want.Subjects
		}
	}
	return slices.DeleteFunc(streamRequirements(have, want), func(r streamRequirement) bool { return r.isMet })
}

// streamRequirement is a property that the stream must have.
type streamRequirement struct {
	field       string // name of the field in the stream's JSON configuration
	isMet       bool
	have        any    // the stream's value, for the error message
	want        any    // the required value
	consequence string // why the stream's value is not acceptable

	// repairFlag is the option of `nats stream edit` that repairs the setting.
	// It is empty if the setting can't be changed on an existing stream.
	repairFlag string
}

// minConsumers is the number of consumers for three instances and their
// readers.
const minConsumers = 10

// streamRequirements compares a stream's configuration with the needs of the
// journal.
func streamRequirements(have, want *jetstream.StreamConfig) []streamRequirement {
	return slices.Concat(
		retentionRequirements(have, want),
		deletionRequirements(have),
		appendRequirements(have, want),
		contentRequirements(have),
	)
}

// retentionRequirements make sure that the server keeps every event.
func retentionRequirements(have, want *jetstream.StreamConfig) []streamRequirement {
	retentionFlag := "--retention=limits"
	if have.Retention == jetstream.WorkQueuePolicy {
		retentionFlag = "" // a work queue can't be converted
	}
	return []streamRequirement{
		{
			field:       "storage",
			isMet:       have.Storage == jetstream.FileStorage,
			have:        have.Storage,
			want:        jetstream.FileStorage,
			consequence: "memory is lost with the server",
		}, {
			field:       "retention",
			isMet:       have.Retention == jetstream.LimitsPolicy,
			have:        have.Retention,
			want:        jetstream.LimitsPolicy,
			consequence: "others drop what was read",
			repairFlag:  retentionFlag,
		}, {
			field:       "num_replicas",
			isMet:       have.Replicas >= want.Replicas,
			have:        have.Replicas,
			want:        want.Replicas,
			consequence: "the configuration asks for them",
			repairFlag:  fmt.Sprintf("--replicas=%d", want.Replicas),
		}, {
			field:       "max_age",
			isMet:       have.MaxAge == 0,
			have:        have.MaxAge,
			want:        0,
			consequence: "old events would be dropped",
			repairFlag:  "--max-age=0s",
		}, {
			field:       "max_msgs",
			isMet:       have.MaxMsgs <= 0,
			have:        have.MaxMsgs,
			want:        unlimited,
			consequence: "the size is bounded by max_bytes alone",
			repairFlag:  "--max-msgs=-1",
		}, {
			field:       "max_msgs_per_subject",
			isMet:       have.MaxMsgsPerSubject <= 0,
			have:        have.MaxMsgsPerSubject,
			want:        unlimited,
			consequence: "old events of a component would be dropped",
			repairFlag:  "--max-msgs-per-subject=-1",
		}, {
			field:       "max_bytes",
			isMet:       have.MaxBytes > 0,
			have:        have.MaxBytes,
			want:        want.MaxBytes,
			consequence: "a full disk can damage the stream",
			repairFlag:  fmt.Sprintf("--max-bytes=%d", want.MaxBytes),
		}, {
			field:       "discard",
			isMet:       have.Discard == jetstream.DiscardNew,
			have:        have.Discard,
			want:        jetstream.DiscardNew,
			consequence: "a full journal would drop its oldest events",
			repairFlag:  "--discard=new",
		},
	}
}

// deletionRequirements make sure that no client can remove an event, and that a
// crash doesn't lose an acknowledged one.
func deletionRequirements(have *jetstream.StreamConfig) []streamRequirement {
	return []streamRequirement{
		{
			field:       "deny_delete",
			isMet:       have.DenyDelete,
			have:        have.DenyDelete,
			want:        true,
			consequence: "events could be deleted",
			repairFlag:  "--deny-delete",
		}, {
			field:       "deny_purge",
			isMet:       have.DenyPurge,
			have:        have.DenyPurge,
			want:        true,
			consequence: "events could be purged",
			repairFlag:  "--deny-purge",
		}, {
			field:       "allow_rollup_hdrs",
			isMet:       !have.AllowRollup,
			have:        have.AllowRollup,
			want:        false,
			consequence: "a message could replace all before it",
			repairFlag:  "--no-allow-rollup",
		}, {
			field:       "allow_msg_ttl",
			isMet:       !have.AllowMsgTTL,
			have:        have.AllowMsgTTL,
			want:        false,
			consequence: "events could expire",
		}, {
			field:       "allow_msg_schedules",
			isMet:       !have.AllowMsgSchedules,
			have:        have.AllowMsgSchedules,
			want:        false,
			consequence: "schedules turn deny_purge off",
		}, {
			field:       "persist_mode",
			isMet:       have.PersistMode == jetstream.DefaultPersistMode,
			have:        have.PersistMode,
			want:        jetstream.DefaultPersistMode,
			consequence: "async acknowledges what is not on disk",
		},
	}
}

// appendRequirements are the fields that Append and readers rely on.
func appendRequirements(have, want *jetstream.StreamConfig) []streamRequirement {
	return []streamRequirement{
		{
			field:       "subjects",
			isMet:       slices.Equal(have.Subjects, want.Subjects),
			have:        have.Subjects,
			want:        want.Subjects,
			consequence: "events would be missing, or be others'",
			repairFlag:  "--subjects='" + subjects + "'",
		}, {
			field:       "allow_atomic",
			isMet:       have.AllowAtomicPublish,
			have:        have.AllowAtomicPublish,
			want:        true,
			consequence: "batches are all or nothing",
			repairFlag:  "--allow-batch",
		}, {
			field:       "duplicate_window",
			isMet:       have.Duplicates >= want.Duplicates,
			have:        have.Duplicates,
			want:        want.Duplicates,
			consequence: "a repeated event would be stored twice",
			repairFlag:  "--dupe-window=" + want.Duplicates.String(),
		}, {
			field:       "max_msg_size",
			isMet:       have.MaxMsgSize <= 0 || have.MaxMsgSize >= want.MaxMsgSize,
			have:        have.MaxMsgSize,
			want:        want.MaxMsgSize,
			consequence: "valid events would be refused",
			repairFlag:  fmt.Sprintf("--max-msg-size=%d", want.MaxMsgSize),
		}, {
			field:       "max_consumers",
			isMet:       have.MaxConsumers <= 0 || have.MaxConsumers >= minConsumers,
			have:        have.MaxConsumers,
			want:        unlimited,
			consequence: "readers would be refused",
			repairFlag:  "--max-consumers=0",
		}, {
			field:       "no_ack",
			isMet:       !have.NoAck,
			have:        have.NoAck,
			want:        false,
			consequence: "appends must be acknowledged",
			repairFlag:  "--ack",
		}, {
			field:       "sealed",
			isMet:       !have.Sealed,
			have:        have.Sealed,
			want:        false,
			consequence: "a sealed stream takes no event",
		}, {
			field:       "allow_direct",
			isMet:       !have.AllowDirect,
			have:        have.AllowDirect,
			want:        false,
			consequence: "reads that decide must be answered by the leader",
			repairFlag:  "--no-allow-direct",
		},
	}
}

// contentRequirements make sure that the stream holds exactly the appended
// events, unchanged.
func contentRequirements(have *jetstream.StreamConfig) []streamRequirement {
	return []streamRequirement{
		{
			field:       "mirror",
			isMet:       have.Mirror == nil,
			have:        "set",
			want:        "unset",
			consequence: "a mirror takes no event",
			repairFlag:  "--no-mirror",
		}, {
			field:       "sources",
			isMet:       len(have.Sources) == 0,
			have:        "set",
			want:        "unset",
			consequence: "events would come in past the checks",
			repairFlag:  "--interactive",
		}, {
			field:       "subject_transform",
			isMet:       have.SubjectTransform == nil,
			have:        "set",
			want:        "unset",
			consequence: "events would be stored elsewhere than they say",
			repairFlag:  "--no-transform",
		}, {
			field:       "republish",
			isMet:       have.RePublish == nil,
			have:        "set",
			want:        "unset",
			consequence: "events could be seen before they are decided on",
			repairFlag:  "--no-republish",
		}, {
			field:       "allow_msg_counter",
			isMet:       !have.AllowMsgCounter,
			have:        have.AllowMsgCounter,
			want:        false,
			consequence: "counters rewrite what is sent",
		}, {
			field:       "first_seq",
			isMet:       have.FirstSeq <= 1,
			have:        have.FirstSeq,
			want:        1,
			consequence: "replay after a crash ignores it",
		},
	}
}

// CreationGuard knows whether a journal exists elsewhere.
type CreationGuard interface {
	MayCreateJournal(context.Context) error
}
