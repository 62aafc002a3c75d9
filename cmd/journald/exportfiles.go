package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/leadership-journal/journald/internal/journalfiles"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
)

// runFromData exports the journal directly from the files of a stopped server.
// It replaces lost records, lists them, and returns the exit code for "the
// answer is no".
func (e *exportCommand) runFromData(ctx context.Context) error {
	if e.to.text != "" {
		return usageError(errors.New("--data exports the whole journal, without --to"))
	}
	files, err := journalfiles.Open(ctx, e.dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return usageError(err)
	}
	if err != nil {
		return err
	}
	out, place := e.out, ""
	if e.file != "" {
		f, err := os.OpenFile(e.file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o640) //nolint:gosec // the file that the command line names
		if err != nil {
			return usageError(fmt.Errorf("create the exported file: %w", err))
		}
		if err := errors.Join(e.writeFiles(ctx, files, f), f.Sync(), f.Close()); err != nil {
			return errors.Join(err, os.Remove(e.file))
		}
		place = " to " + e.file
	} else if err := e.writeFiles(ctx, files, out); err != nil {
		return err
	}
	for _, g := range files.Corrected() {
		fmt.Fprintf(e.err, "Corrected: %s. One bit had changed.\n", g)
	}
	lost := uint64(0)
	for _, g := range files.Gaps() {
		fmt.Fprintln(e.err, "Lost: "+g.String()+".")
		lost += g.Last - g.First + 1
	}
	fmt.Fprintf(e.err, "Exported: %s%s.\n", plural(files.Last()-lost, "record"), place)
	if lost == 0 {
		return nil
	}
	return negativeAnswer(fmt.Errorf("%s of %d can't be read, and the export has a note in place of each; see docs/backup.md",
		plural(lost, "record"), files.Last()))
}

func (e *exportCommand) writeFiles(ctx context.Context, files *journalfiles.Files, out io.Writer) error {
	w := export.NewWriter(out, export.Options{Last: files.Last(), Redact: e.redact != ""})
	if err := files.Each(ctx, 1, func(batch []journal.Record) error { return w.Write(batch) }); err != nil {
		return err
	}
	return w.Close()
}
