package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/backup"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/journal"
)

func (p *process) newRestore() *cobra.Command {
	var file string
	var lease time.Duration
	c := &cobra.Command{
		Use:   "restore [BACKUP]",
		Short: "Continue a lost journal from its archive or an export",
		Long: "Continue a lost journal from the archive of the configuration. BACKUP is an exported\n" +
			"file or another archive, which is copied there first. The configuration needs\n" +
			"archive.location and retention.keep, because the old records stay in the archive.\n\n" +
			"The new sequences come from the clock, and are above all that the lost journal has\n" +
			"assigned. The command waits until its leases have expired, ends the managed terms,\n" +
			"and records the lost time as not known. Candidates may keep running.\n\n" +
			"Stop every instance of the lost journal first, and use empty data directories. In a\n" +
			"cluster, restore on one member while the others run `journald serve`. After an\n" +
			"interruption, run the command again.",
		Example: "  journald restore --config journald.yaml\n" +
			"  journald restore journal.jsonl.gz --config journald.yaml",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			effective, err := config.Load(p.configSources(c, file))
			if err != nil {
				return fmt.Errorf("invalid configuration: %w", err)
			}
			return p.restore(c.Context(), effective, args, lease)
		},
	}
	addConfigFlags(c, &file)
	c.Flags().DurationVar(&lease, "lease", 0, "wait this long, if a lease was raised after the backup")
	return c
}

func (p *process) restore(ctx context.Context, effective *config.Effective, backups []string, lease time.Duration) error {
	if !effective.Retention.IsOn() {
		return usageError(errors.New("nothing was changed: a restore skips the epochs that may have been used, " +
			"and the records before them stay in the archive for good; " +
			"set archive.location and retention.keep (such as 720h) for all instances, as docs/backup.md describes"))
	}
	r := backup.Restore{Lease: lease, Announce: func(last uint64, at time.Time, wait time.Duration) {
		fmt.Fprintf(p.err, "The backup ends with record %d of %s. Later records are lost.\n"+
			"Waiting %s for the leases of the lost journal. If that still runs, interrupt this command.\n",
			last, at.Format(time.RFC3339), wait)
	}}
	for _, name := range backups {
		r.Source = p.readerOf(name)
	}

	logger := p.newLogger(effective.Log, new(slog.LevelVar))
	sequence, err := node.Restore(ctx, node.Config{Settings: effective, Logger: logger, Environment: p.env}, r)
	if errors.Is(err, journal.ErrArchive) {
		return unreachableError(err)
	}
	if err != nil {
		return importError(err)
	}
	fmt.Fprintf(p.err, "Restored: the journal continues at sequence %d. Start `journald serve`.\n", sequence)
	return nil
}

// recordsUpTo counts the records of a journal, unless a restore has skipped sequences.
func recordsUpTo(last uint64) string {
	if last > journal.MinRestored {
		return fmt.Sprintf("records up to %d", last)
	}
	return plural(last, "record")
}
