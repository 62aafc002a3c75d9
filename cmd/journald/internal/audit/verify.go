package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/access/keyfile"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/replay/verify"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/compare"
)

// Names of rules that are not about single records.
const (
	ruleFile   = "file"   // the exported file is not damaged
	ruleKey    = "key"    // a trusted key has signed the checkpoint
	ruleTarget = "target" // the target shows the right leader
)

// verifyCommand implements `journald verify`, a full audit of a journal.
//
// It first collects claims. A claim is a statement, by a signed checkpoint or a
// snapshot, that the first N records have a certain Merkle root or result in a
// certain state (the view). It then replays all records, recomputes these
// hashes, and checks each recorded decision against the rules. Finally, for a
// live server, it checks that the published leaders match the view.
//
// A mismatch is reported as a violation, and the audit goes on. Its steps
// return an error only if they could not be carried out.
type verifyCommand struct {
	*cli.Remote
	source      *cli.Source
	format      string
	checkpoint  string
	authorsFile string
	authors     []string          // trusted public keys of authors
	checkpoints *checkpointReader // trusted keys
	// signer is the public key of the newest checkpoint, as stated by the
	// server or the file. It is empty if there is no checkpoint.
	signer     string
	announced  []string // the keys that the server's instances have or had
	violations *violationPrinter
	archive    *segment.Archive // nil unless --file names one
}

func newVerify(r *cli.Remote) *cobra.Command {
	v := &verifyCommand{Remote: r, checkpoints: &checkpointReader{Remote: r}}
	c := &cobra.Command{
		Use:   "verify",
		Short: "Check the journal against its seals and a saved checkpoint",
		Long: "Read the whole journal of a server or an exported file, and check:\n" +
			"  records      sequences, ids, Merkle roots and hashes of the view\n" +
			"  checkpoint   the journal still has all records of --checkpoint\n" +
			"  decisions    the rules allowed each decision\n" +
			"  signatures   each signed event is unchanged, and its key is in --authors\n" +
			"With a server also its newest checkpoint and its snapshots, and that each target shows\n" +
			"the leader of the view. It trusts the keys that were saved with --checkpoint and each\n" +
			"--key, and without these flags the keys of the server.\n\n" +
			"Each violation is a line with the sequence of its record. For a single record use\n" +
			"`journald proof`, which is faster: verify always reads all records.\n\n" +
			"Exit codes: 0 without a violation, 1 with one, 3 if there is no known violation but a\n" +
			"target can't be read, 6 if the records after --checkpoint are signed with a new key,\n" +
			"or if the journal follows newer rules than this program knows.",
		Example: "  journald verify\n" +
			"  journald verify --file journal.jsonl.gz\n" +
			"  journald verify --checkpoint kept.note\n" +
			"  journald verify --file journal.jsonl.gz --checkpoint kept.note",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return v.run(c.Context()) },
	}

	v.source = cli.AddSource(c, r)
	c.Flags().StringVar(&v.checkpoint, "checkpoint", "",
		"check that the journal has all records of the signed checkpoint in `FILE`")
	v.checkpoints.addKeyFlag(c)
	c.Flags().StringVar(&v.authorsFile, "authors", "",
		"trust only the public keys in `FILE` for signed events")
	c.Flags().StringVarP(&v.format, "output", "o", "table", "table, json, jsonl")
	cli.CompleteFlag(c, "output", cobra.FixedCompletions(cli.StreamFormats(), cli.NoFileCompletion))
	return c
}

func (v *verifyCommand) run(ctx context.Context) error {
	if err := cli.CheckFormat(v.format, cli.StreamFormats()...); err != nil {
		return err
	}
	if err := seal.CheckVerifiers(v.checkpoints.keys...); err != nil {
		return cli.UsageError(err)
	}
	if v.authorsFile != "" {
		var err error
		if v.authors, err = keyfile.ReadPublicKeys(v.authorsFile); err != nil {
			return cli.UsageError(fmt.Errorf("--authors: %w", err))
		}
	}

	v.violations = &violationPrinter{out: v.Out, format: v.format}
	saved, err := v.checkpointFlagClaims()
	if err != nil {
		return err
	}

	newest, err := v.newestClaims(ctx)
	if err != nil {
		return err
	}

	snapshots, err := v.snapshotClaims(ctx)
	if err != nil {
		return err
	}

	summary, err := v.readJournal(ctx, slices.Concat(saved, newest, snapshots))
	if errors.Is(err, view.ErrNewerRules) && v.violations.count > 0 {
		fmt.Fprintln(v.Err, "Not all decisions were checked:", err) // the violations stand under any rules
	} else if err != nil {
		return err
	}

	counts := comparisonCounts{Snapshots: len(snapshots)}
	if counts.Targets, counts.Unread, err = v.compareTargets(ctx); err != nil {
		return err
	}

	v.printKeyHint()
	if summary.Signed > 0 && v.authors == nil {
		fmt.Fprintln(v.Err,
			"The keys of the authors are those in the events; --authors names trusted ones.")
	}
	if err := v.violations.printSummary(v.Err, summary, counts); err != nil {
		return err
	}
	return v.checkpoints.doubtError()
}

// readJournal reads the journal and reports its violations.
func (v *verifyCommand) readJournal(
	ctx context.Context, claims []verify.Claim,
) (verify.Summary, error) {
	reader := v.source.Reader()
	progress := v.NewProgress("verify", reader.Last)
	defer progress.Clear()

	records := progressSource{Source: comparableSource{reader, v.checkpoints}, progress: progress}
	summary, err := verify.Run(ctx, records, verify.Options{
		Claims:  claims,
		Authors: v.authors,
		Report:  v.violations.add,
		Once:    v.source.File == "-",
		End:     func() []verify.Claim { return v.endClaims(reader.End()) },
	})
	progress.Clear()
	if errors.Is(err, export.ErrPruned) {
		summary, err = v.checkPastLoss(ctx, reader, claims)
	}
	switch {
	case ctx.Err() != nil:
		return summary, progress.Finish(ctx, err, cli.NotResumable)
	case errors.Is(err, cli.ErrExportInterrupted), errors.Is(err, export.ErrDamaged) && v.source.File == "":
		// A broken stream from a server is not yet evidence of a damaged
		// journal.
		return summary, v.explainInterruption(ctx, err, summary.Last)
	case errors.Is(err, blob.ErrCold):
		return summary, cli.UnreachableError(err)
	case errors.Is(err, export.ErrDamaged):
		v.violations.add(damageViolation(err, summary.Last))
	default:
		return summary, err
	}
	return summary, nil
}

// explainInterruption handles an interrupted export. If the reason is a missing
// record, it reports that. Otherwise it returns an error with the advice to
// repeat the command.
func (v *verifyCommand) explainInterruption(ctx context.Context, exportErr error, last uint64) error {
	n, missing, err := v.FindMissingRecord(ctx, last)
	if err != nil {
		return fmt.Errorf(
			"%w\nthe export was interrupted after record %d, and the next records can't be read: %w",
			exportErr, last, err)
	}
	if missing == nil {
		return cli.UnreachableError(fmt.Errorf(
			"%w\nthe export was interrupted after record %d, and no record is missing there; "+
				"repeat the command",
			exportErr, last))
	}
	v.violations.add(verify.Violation{Sequence: n, Rule: verify.Sequence, Detail: missing.Detail})
	return nil
}

// damageViolation returns the violation for a damaged file.
func damageViolation(err error, last uint64) verify.Violation {
	violation := verify.Violation{Sequence: last, Rule: ruleFile, Detail: err.Error()}
	if damage, ok := errors.AsType[*segment.Damage](err); ok {
		violation.Sequence, violation.Detail = damage.Sequence, damage.Problem
	}
	if fault, ok := errors.AsType[*export.Fault](err); ok {
		violation.Detail = fault.Error()
		if fault.Record > 0 {
			violation.Sequence = fault.Record
		}
	}
	return violation
}

// compareTargets compares all targets with the view, as `journald diff` does.
// It returns the number of targets that were compared, and of those that could
// not be read.
func (v *verifyCommand) compareTargets(ctx context.Context) (compared, unread int, err error) {
	if v.source.File != "" {
		return 0, 0, nil
	}

	rows, err := v.DiffRows(ctx, cli.AnyGroup)
	if err != nil {
		return 0, 0, fmt.Errorf("compare the targets with the view: %w", err)
	}

	for i := range rows {
		switch r := &rows[i]; r.State {
		case compare.Same:
			compared++
		case compare.Differs:
			compared++
			v.violations.add(verify.Violation{
				Sequence: intentSequence(r),
				Rule:     ruleTarget,
				About:    r.Group + "/" + r.Component,
				Detail: fmt.Sprintf("%s differs: %s; see `journald diff`",
					cli.Printable(r.Target), cli.OrDash(r.Reason)),
			})
		case api.Unreachable:
			unread++
			fmt.Fprintf(v.Err, "%s/%s at %s can't be read: %s\n",
				r.Group, r.Component, cli.Printable(r.Target), cli.Printable(r.Error))
		}
	}
	return compared, unread, nil
}

// intentSequence returns the sequence of the record that the target should
// show, or 0 if there is none.
func intentSequence(r *api.DiffRow) uint64 {
	if r.Expected == nil {
		return 0
	}
	return r.Expected.Sequence
}

// progressSource is a source that prints its progress while it is read.
type progressSource struct {
	replay.Source
	progress *cli.Progress
}

// Each implements [replay.Source].
func (w progressSource) Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	return w.Source.Each(ctx, from, func(batch []journal.Record) error {
		if err := fn(batch); err != nil {
			return err
		}
		w.progress.Update(batch[len(batch)-1].Sequence)
		return ctx.Err()
	})
}

// comparableSource ends before records that a kept checkpoint can't be compared with.
type comparableSource struct {
	replay.Source
	checkpoints *checkpointReader
}

func (s comparableSource) Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	return s.Source.Each(ctx, from, func(batch []journal.Record) error {
		if err := s.checkpoints.refuseRedacted(batch); err != nil {
			return err
		}
		return fn(batch)
	})
}
