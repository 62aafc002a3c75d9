package audit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/foreign"
)

// Kinds of files for --from.
const (
	journaldExport = "journald"
	k8sAudit       = "k8s-audit"
	patroniHistory = "patroni-history"
)

func importKinds() []string { return []string{journaldExport, k8sAudit, patroniHistory} }

// foreignImport implements `journald import --from`. It reconstructs past
// elections from the logs of another system, so that incidents can be examined
// even if journald was not running at the time. The logs are converted in
// memory, and then either stored in the journal or written as an export.
type foreignImport struct {
	from  string // one of importKinds
	group string // group name for a Patroni cluster
	file  string // export to write; if empty, the records go to the journal
}

// addFlags adds the flags for logs of other systems.
func (f *foreignImport) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&f.from, "from", journaldExport,
		"kind of the file: "+strings.Join(importKinds(), ", "))
	c.Flags().StringVar(&f.group, "group", "patroni", patroniHistory+": group for the cluster")
	c.Flags().StringVarP(&f.file, "file", "f", "",
		"with --from: write an exported `FILE`, and store nothing")
	cli.CompleteFlag(c, "from", cobra.FixedCompletions(importKinds(), cli.NoFileCompletion))
}

// check rejects combinations of flags and files that make no sense.
func (f *foreignImport) check(c *cobra.Command, files []string) error {
	switch {
	case len(files) > 1 && f.from != k8sAudit:
		return cli.UsageError(errors.New("several files need --from " + k8sAudit))
	case !slices.Contains(importKinds(), f.from):
		return cli.UsageError(fmt.Errorf("--from %s is not one of %s",
			f.from, strings.Join(importKinds(), ", ")))
	case f.from == journaldExport && f.file != "":
		return cli.UsageError(errors.New("-f needs --from k8s-audit or patroni-history"))
	case f.from != patroniHistory && c.Flags().Changed("group"):
		return cli.UsageError(errors.New(
			"--group is only for --from " + patroniHistory + "; other files name their groups"))
	}
	return nil
}

// resumeCommand appends to command the flags that are needed to resume this
// import.
func (f *foreignImport) resumeCommand(command string) string {
	command += " --from=" + f.from
	if f.from == patroniHistory {
		command += " --group=" + shell.Word(f.group)
	}
	return command
}

// read converts the logs of another system to records. It also prints notes
// about the lines that were not used.
func (f *foreignImport) read(p *cli.Process, files []string) (log *foreign.Log, err error) {
	name := strings.Join(files, ", ")
	var readers []io.Reader
	for _, file := range files {
		in, err := openLog(p, file)
		if err != nil {
			return nil, err
		}
		defer in.Close()
		readers = append(readers, in)
	}

	switch f.from {
	case k8sAudit:
		log, err = foreign.AuditFiles(readers...)
	case patroniHistory:
		log, err = foreign.Patroni(readers[0], f.group)
	}
	if err != nil {
		return nil, cli.NegativeAnswer(fmt.Errorf("%s: %w", name, err))
	}

	for _, note := range log.Notes() {
		fmt.Fprintln(p.Err, note)
	}

	if log.Last() == 0 {
		return nil, cli.NegativeAnswer(fmt.Errorf("%s has no entries about leaders", name))
	}
	return log, nil
}

// openLog opens a file, or standard input for -.
func openLog(p *cli.Process, file string) (io.ReadCloser, error) {
	if file == "-" {
		return io.NopCloser(p.In), nil
	}
	f, err := os.Open(file) //nolint:gosec // the file that the command line names
	if err != nil {
		return nil, cli.UsageError(fmt.Errorf("open the log: %w", err))
	}
	return f, nil
}

// store stores the records in the journal of a configuration.
func (f *foreignImport) store(
	ctx context.Context,
	p *cli.Process,
	effective *config.Effective,
	files []string,
	resumeCommand string,
) error {
	log, err := f.read(p, files)
	if err != nil {
		return err
	}
	im := &importRun{Process: p, last: log.Last(), resumeCommand: resumeCommand}
	if err := im.store(ctx, effective, log); err != nil {
		return err
	}
	fmt.Fprintf(p.Err, "Imported: %s.\n", cli.Plural(log.Last(), "record"))
	return nil
}

// write converts the logs and writes them as an export to f.file, which must
// not exist yet. If writing fails, the incomplete file is removed.
func (f *foreignImport) write(ctx context.Context, p *cli.Process, files []string) (err error) {
	log, err := f.read(p, files)
	if err != nil {
		return err
	}

	//nolint:gosec // the file that the command line names
	out, err := os.OpenFile(f.file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o640)
	if err != nil {
		return cli.UsageError(fmt.Errorf("create the exported file: %w", err))
	}
	defer func() {
		if err = errors.Join(err, out.Close()); err != nil {
			err = errors.Join(err, os.Remove(f.file))
		}
	}()

	w := export.NewWriter(out, export.Options{Last: log.Last()})
	if err := log.Each(ctx, 1, func(batch []journal.Record) error { return w.Write(batch) }); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}

	fmt.Fprintf(p.Err, "Exported: %d records. See `journald replay --file %s`.\n",
		log.Last(), shell.Word(f.file))
	return nil
}
