package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/leadership-journal/journald/internal/nats/journalfiles"
	"github.com/leadership-journal/journald/replay/export"
)

// runFromData implements `journald export --data`, which salvages a journal
// from the data directory of a stopped server, even a damaged one.
//
// Each unreadable record is replaced by a placeholder, so that all others keep
// their sequences. If records were lost, the export is still written, but the
// losses are listed and the command exits with exitNegative.
func (e *exportCommand) runFromData(ctx context.Context) error {
	if e.to.text != "" {
		return usageError(errors.New("--data exports the whole journal, without --to"))
	}
	if e.redact != "" && e.redact != "address" {
		return usageError(fmt.Errorf("--redact %q can't be redacted; only address can", e.redact))
	}

	files, err := journalfiles.Open(ctx, e.dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return usageError(err)
	}
	if err != nil {
		return err
	}

	destination := ""
	if e.file == "" {
		err = e.writeRecords(ctx, files, e.out)
	} else {
		destination = " to " + e.file
		err = e.writeNewFile(ctx, files)
	}
	if err != nil {
		return err
	}

	for _, span := range files.Corrected() {
		fmt.Fprintf(e.err, "Corrected: %s. One bit had changed.\n", span)
	}

	lost := uint64(0)
	for _, span := range files.Gaps() {
		fmt.Fprintln(e.err, "Lost: "+span.String()+".")
		lost += span.Last - span.First + 1
	}

	fmt.Fprintf(e.err, "Exported: %s%s.\n", plural(files.Last()-lost, "record"), destination)
	if lost == 0 {
		return nil
	}
	return negativeAnswer(fmt.Errorf(
		"%s of %d can't be read, and the export has a note in place of each; see docs/backup.md",
		plural(lost, "record"), files.Last()))
}

// writeNewFile writes the export to e.file, which must not exist yet. If writing
// fails, the incomplete file is removed.
func (e *exportCommand) writeNewFile(ctx context.Context, files *journalfiles.Files) error {
	//nolint:gosec // the file that the command line names
	f, err := os.OpenFile(e.file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o640)
	if err != nil {
		return usageError(fmt.Errorf("create the exported file: %w", err))
	}
	if err := errors.Join(e.writeRecords(ctx, files, f), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(e.file))
	}
	return nil
}

func (e *exportCommand) writeRecords(
	ctx context.Context, files *journalfiles.Files, out io.Writer,
) error {
	w := export.NewWriter(out, export.Options{Last: files.Last(), Redact: e.redact != ""})
	if err := files.Each(ctx, 1, w.Write); err != nil {
		return err
	}
	return w.Close()
}
