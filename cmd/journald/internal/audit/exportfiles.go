package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/nats/datadir"
	"github.com/leadership-journal/journald/internal/nats/journalfiles"
	"github.com/leadership-journal/journald/replay/export"
)

// runFromData implements `journald export --data`, which salvages a journal
// from the data directory of a stopped server, even a damaged one.
//
// Each unreadable record is replaced by a placeholder, so that all others keep
// their sequences. If records were lost, the export is still written, but the
// losses are listed and the command exits with ExitNegative.
func (e *exportCommand) runFromData(ctx context.Context) error {
	if e.to.Text != "" {
		return cli.UsageError(errors.New("--data exports the whole journal, without --to"))
	}
	if e.redact != "" && e.redact != "address" {
		return cli.UsageError(fmt.Errorf("--redact %q can't be redacted; only address can", e.redact))
	}

	files, err := journalfiles.Open(ctx, e.dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return cli.UsageError(err)
	}
	if err != nil {
		return err
	}

	destination := ""
	if e.file == "" {
		err = e.writeRecords(ctx, files, e.Out)
	} else {
		destination = " to " + e.file
		err = e.writeNewFile(ctx, files)
	}
	if err != nil {
		return err
	}

	for _, span := range files.Corrected() {
		fmt.Fprintf(e.Err, "Corrected: %s. One bit had changed.\n", span)
	}

	lost := uint64(0)
	for _, span := range files.Gaps() {
		fmt.Fprintln(e.Err, "Lost: "+span.String()+".")
		lost += span.Last - span.First + 1
	}

	fmt.Fprintf(e.Err, "Exported: %s%s.\n", e.exported(files.Last(), lost), destination)
	if lost == 0 {
		return nil
	}
	return cli.NegativeAnswer(fmt.Errorf(
		"%s of %d can't be read, and the export has a note in place of each; see docs/operations/backup.md",
		cli.Plural(lost, "record"), files.Last()))
}

// writeNewFile writes the export to e.file, which must not exist yet. If writing
// fails, the incomplete file is removed.
func (e *exportCommand) writeNewFile(ctx context.Context, files *journalfiles.Files) error {
	//nolint:gosec // the file that the command line names
	f, err := os.OpenFile(e.file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o640)
	if err != nil {
		return cli.UsageError(fmt.Errorf("create the exported file: %w", err))
	}
	if err := errors.Join(e.writeRecords(ctx, files, f), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(e.file))
	}
	return nil
}

func (e *exportCommand) writeRecords(
	ctx context.Context, files *journalfiles.Files, out io.Writer,
) error {
	w, err := e.writeArchived(ctx, files.LastCut(), out, export.Options{Last: files.Last(), Redact: e.redact != ""})
	if err == nil {
		err = files.Each(ctx, w.Next(), w.Write)
	}
	if err != nil {
		return err
	}
	return w.Close()
}

// writeArchived begins an export with the records up to cut, which retention has moved to the archive.
func (e *exportCommand) writeArchived(ctx context.Context, cut uint64, out io.Writer, options export.Options) (*export.Writer, error) {
	if cut == 0 {
		return export.NewWriter(out, options), nil
	}
	location := cmp.Or(e.archive, datadir.ReadLastRun(e.dataDir).Archive)
	if location == "" {
		return nil, cli.UsageError(fmt.Errorf("the records up to %d are only in the archive: name its location with --archive", cut))
	}
	a, err := segment.Open(ctx, location, blob.S3Options{Environment: e.Env})
	if err != nil {
		return nil, cli.OpenArchiveError(err)
	}
	mark, err := a.ReadMark(ctx)
	if err != nil {
		return nil, cli.UnreachableError(err)
	}
	if own := journalfiles.Identity(e.dataDir); own != "" && mark.Journal != "" && mark.Journal.ID() != own.ID() {
		return nil, cli.UsageError(fmt.Errorf("%s is the archive of %s, and %s has %s",
			location, mark.Journal.Describe(), e.dataDir, own.Describe()))
	}
	if options.Lost, err = a.LostTree(ctx, cut); err != nil {
		return nil, err
	}
	w := export.NewWriter(out, options)
	e.first = w.Next()
	return w, a.Check(ctx, w.Next(), cut, w.Write)
}
