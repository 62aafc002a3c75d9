package audit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/backup"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/view"
)

// drill implements `journald restore --drill`. It verifies a backup, and restores it
// into a scratch directory.
func drill(ctx context.Context, p *cli.Process, settings *config.Effective, name string) (err error) {
	var last uint64
	var lastAt time.Time
	r := &backup.Restore{Announce: func(sequence uint64, at time.Time, _ time.Duration) { last, lastAt = sequence, at }}
	switch {
	case name == "" && !settings.Archive.IsOn():
		return cli.UsageError(errors.New("the configuration has no archive.location; name that of the server with --config, or name a backup"))
	case name == "":
		name = settings.Archive.Location
	case segment.IsLocation(name):
		settings.Archive.Location = name
	default:
		r.Source = p.ReaderOf(name)
	}

	verify := newVerify(&cli.Remote{Process: p})
	verify.SetContext(ctx)
	if err := verify.Flags().Set("file", name); err != nil {
		return err
	}
	flaw := verify.RunE(verify, nil)
	if errors.Is(flaw, view.ErrNewerRules) {
		return flaw
	}

	dir, err := os.MkdirTemp("", "journald-drill-")
	if err != nil {
		return fmt.Errorf("make the scratch directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	logger := slog.New(slog.NewTextHandler(p.Err, &slog.HandlerOptions{Level: slog.LevelWarn}))
	if err := node.Drill(ctx, node.Config{Settings: settings, Logger: logger, Environment: p.Env}, r, dir); err != nil {
		return restoreError(fmt.Errorf("a restore from %s would fail: %w", cli.Printable(backup.Absolute(name)), err))
	}

	fmt.Fprintf(p.Out, "A restore works, and continues after record %d of %s. Nothing was changed.\n%s\n",
		last, lastAt.Format(time.RFC3339), lossText(r.Mark, last, lastAt))
	if !settings.Retention.IsOn() {
		fmt.Fprintln(p.Out, "A real restore also needs retention.keep (such as 720h), which this configuration lacks.")
	}
	if isSyncUnknown(&settings.NATS) {
		fmt.Fprintln(p.Out, "A real restore also needs nats.assumeSync or nats.systemCredentials, which this configuration lacks.")
	}
	return flaw
}

// isSyncUnknown reports whether the servers would get no new journal, since nothing says that they sync each write.
func isSyncUnknown(c *config.NATS) bool {
	if c.Embedded {
		return false
	}
	return !c.AssumeSync && c.SystemCredentials == ""
}

// lossText tells what a restore would lose now. The owner's mark tells a quiet journal
// from a backup that has stopped.
func lossText(m *segment.Mark, last uint64, lastAt time.Time) string {
	ago := func(at time.Time) time.Duration { return max(time.Since(at), 0).Round(time.Second) }
	switch {
	case m.Sequence == 0:
		return fmt.Sprintf("It would lose all that was stored in the last %s. How much that is, the backup does not know.", ago(lastAt))
	case m.Sequence > last:
		return fmt.Sprintf("It would lose the last %s: at least %s.", ago(lastAt), cli.Plural(m.Sequence-last, "record"))
	}
	return fmt.Sprintf("It would lose at most the last %s, since the archive was complete before that.", ago(m.Renewed))
}
