package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"encoding/json/v2"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/replay/seal"
)

// checkpointReader loads checkpoints from the server or from files, and
// verifies their signatures. The commands checkpoint, proof and verify share
// it.
//
// A checkpoint is the signed Merkle root of the first N records of the journal,
// like a signed tree head in Certificate Transparency. An auditor with a saved
// checkpoint can later detect any change to those records.
//
// Signatures are verified with the keys in --key and those saved with the
// checkpoint. Without a saved checkpoint and --key, the server's keys are trusted,
// which does not protect against a dishonest server.
type checkpointReader struct {
	*cli.Remote
	keys     []string // trusted public keys
	keysFile string   // has some of them, unless it is empty
	format   string

	kept  *seal.Checkpoint // the auditor's own, once it is verified
	doubt string           // why the records after it are not confirmed
}

func newCheckpoint(r *cli.Remote) *cobra.Command {
	s := &checkpointReader{Remote: r}
	var save, extends string
	var onlyKeys bool
	c := &cobra.Command{
		Use:   "checkpoint",
		Short: "Print the newest signed checkpoint, to keep it elsewhere",
		Long: "Print the newest checkpoint: the number of records, and a signed hash of all of them.\n" +
			"Keep it elsewhere. It shows later whether any of these records has changed:\n" +
			"  one record       journald proof SEQUENCE --checkpoint FILE\n" +
			"  all of them      journald checkpoint --extends FILE   (fast, by a proof)\n" +
			"                   journald verify --checkpoint FILE    (reads each record)\n\n" +
			"--save also writes the public keys of all instances to FILE.keys. Keep both files: the\n" +
			"commands trust those keys and each --key, and refuse FILE without any.\n" +
			"journald makes a checkpoint every 10,000 records, and a minute after a record.\n\n" +
			"Exit codes of --extends: 1 if records have changed, 6 if only the signing key is new.",
		Example: "  journald checkpoint --save journal.note\n" +
			"  journald checkpoint --extends journal.note\n" +
			"  journald checkpoint --keys",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if onlyKeys {
				return s.printKeys(c.Context())
			}
			return s.printNewest(c.Context(), save, extends)
		},
	}

	s.addKeyFlag(c)
	c.Flags().StringVar(&save, "save", "", "write the checkpoint to a new `FILE`, and the keys to FILE.keys")
	c.Flags().BoolVar(&onlyKeys, "keys", false, "print only the public keys of all instances")
	c.Flags().StringVar(&extends, "extends", "",
		"check that the journal still has all records of the older checkpoint in `FILE`; "+
			"exit with 1 if not")
	c.Flags().StringVarP(&s.format, "output", "o", "note", "note, json")
	cli.CompleteFlag(c, "output", cobra.FixedCompletions([]string{"note", "json"}, cli.NoFileCompletion))
	for _, other := range []string{"save", "extends", "output"} {
		c.MarkFlagsMutuallyExclusive("keys", other)
	}
	return c
}

func (r *checkpointReader) printKeys(ctx context.Context) error {
	newest, _, err := r.fetchNewest(ctx, nil)
	if err == nil {
		_, err = fmt.Fprint(r.Out, keyLines("", presentKeys(newest)))
	}
	return err
}

func (r *checkpointReader) addKeyFlag(c *cobra.Command) {
	c.Flags().StringArrayVar(&r.keys, "key", nil,
		"trusted public `KEY` of checkpoints, as name+hash+base64 (repeatable)")
}

// printNewest prints the server's newest checkpoint, or writes it to savePath
// if that is set. If olderPath is set, it first verifies that the journal has
// only been appended to since the checkpoint in that file.
func (r *checkpointReader) printNewest(ctx context.Context, savePath, olderPath string) error {
	if err := cli.CheckFormat(r.format, "note", "json"); err != nil {
		return err
	}

	var older *seal.Checkpoint
	if olderPath != "" {
		var err error
		if older, err = r.readCheckpoint(olderPath); err != nil {
			return err
		}
	}

	newest, verified, err := r.fetchNewest(ctx, older)
	if err != nil {
		return err
	}
	if older != nil {
		if err := verified.Extends(*older, newest.Consistency.Hashes); err != nil {
			return cli.NegativeAnswer(err)
		}
	}
	if err := r.doubtError(); err != nil {
		return err
	}

	if err := r.writeCheckpoint(newest, savePath); err != nil {
		return err
	}

	fmt.Fprintf(r.Err, "%s sealed by %s.\n", sealedText(verified.Size), cli.Printable(verified.Origin))
	if older != nil {
		fmt.Fprintf(r.Err, "The records of %s are unchanged.\n", olderPath)
		if older.Size == verified.Size {
			fmt.Fprintln(r.Err, "The newest checkpoint covers no more than those.")
		}
	}
	r.printUnsealed(ctx, verified.Size)
	r.printKeyHint("the server", presentKeys(newest)...)
	if savePath != "" {
		fmt.Fprintf(r.Err, "Keep %s and %s together, where journald can't write.\n", savePath, savePath+keysSuffix)
	}
	return nil
}

// printUnsealed tells which records follow the sealed ones, apart from those
// that only note a checkpoint.
func (r *checkpointReader) printUnsealed(ctx context.Context, sealed uint64) {
	var page api.Records
	if err := r.Get(ctx, fmt.Sprintf("/v1/events?limit=1000&from=seq:%d", sealed+1), &page); err != nil {
		fmt.Fprintf(r.Err, "warning: it is not known whether there are newer records: %s\n", cli.Printable(err.Error()))
		return
	}
	newer := slices.DeleteFunc(page.Records, func(record api.Record) bool { return record.Kind == "checkpoint" })
	if len(newer) == 0 {
		return
	}
	count := cli.Plural(len(newer), "newer record")
	if page.Next != "" {
		count = "at least " + count
	}
	fmt.Fprintf(r.Err, "The checkpoint leaves out %s, from %s on. Sealing takes up to a minute.\n",
		count, newer[0].Time.UTC().Format(time.RFC3339))
}

func sealedText(n uint64) string {
	if n == 1 {
		return "The first record is"
	}
	return "The " + words.FirstRecords(n) + " are"
}

// writeCheckpoint prints c or, if path is set, writes it to a new file. It
// never overwrites a file, which may hold the only copy of an older checkpoint.
func (r *checkpointReader) writeCheckpoint(c *api.Checkpoint, path string) error {
	text := []byte(c.SignedNote)
	if r.format == "json" {
		var b bytes.Buffer
		if err := (&cli.Printer{Out: &b, Format: "json"}).JSON(c); err != nil {
			return err
		}
		text = b.Bytes()
	}
	if path == "" {
		_, err := r.Out.Write(text)
		return err
	}

	if err := saveFile(path, os.O_EXCL, text); err != nil {
		return err
	}
	// An auditor who has keys gets no others from the server.
	return saveFile(path+keysSuffix, os.O_TRUNC, []byte(keyLines("", r.trustedKeys(presentKeys(c)...))))
}

func saveFile(path string, flag int, text []byte) error {
	//nolint:gosec // a checkpoint is public
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|flag, 0o644)
	if errors.Is(err, os.ErrExist) {
		return cli.UsageError(fmt.Errorf("%s exists; keep the older checkpoint and choose another name",
			path))
	}
	if err != nil {
		return cli.UsageError(fmt.Errorf("save the checkpoint: %w", err))
	}

	_, err = f.Write(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("save the checkpoint: %w", err)
	}
	return nil
}

// fetchNewest returns the server's newest checkpoint, both as it was sent and
// in verified, parsed form. If older is not nil, the response also contains a
// consistency proof from older, which the caller must check.
func (r *checkpointReader) fetchNewest(
	ctx context.Context, older *seal.Checkpoint,
) (*api.Checkpoint, seal.Checkpoint, error) {
	var response api.Checkpoint
	if err := r.Get(ctx, "/v1/checkpoint", &response); err != nil {
		return nil, seal.Checkpoint{}, err
	}

	c, err := r.verifyNote(response.SignedNote, response.Key)
	if err != nil || older == nil {
		return &response, c, err
	}

	// No proof can exist for a truncated journal, so report that case before
	// asking for one.
	if c.Size < older.Size {
		return nil, c, cli.NegativeAnswer(shrunkError(c.Size, older.Size))
	}

	path := "/v1/checkpoint?from=" + strconv.FormatUint(older.Size, 10)
	if err := r.Get(ctx, path, &response); err != nil {
		return nil, c, err
	}
	if response.Consistency == nil {
		return nil, c, cli.UnreachableError(fmt.Errorf("the answer of %s lacks the requested proof", r.Server))
	}

	// The second response may carry a newer checkpoint than the first.
	c, err = r.verifyNote(response.SignedNote, response.Key)
	return &response, c, err
}

// shrunkError returns the error for a journal that has lost its newest records.
func shrunkError(currentSize, earlierSize uint64) error {
	return fmt.Errorf(
		"%w: the journal has %d sealed records and once had %d: records are missing at its end",
		seal.ErrAltered, currentSize, earlierSize)
}

// verifyNote is openNewest with an exit code in its error.
func (r *checkpointReader) verifyNote(note, offeredKey string) (seal.Checkpoint, error) {
	c, err := r.openNewest(note, offeredKey)
	if err != nil {
		return c, noteError(err)
	}
	return c, nil
}

func noteError(err error) error {
	if errors.Is(err, seal.ErrUnknownKey) || errors.Is(err, seal.ErrAltered) {
		return cli.NegativeAnswer(err)
	}
	return cli.UsageError(err)
}

// readCheckpoint reads a checkpoint from a file. The file has the signed text,
// or the output of -o json. It needs the auditor's keys, since those that a
// server or an export offers could be a forger's.
func (r *checkpointReader) readCheckpoint(file string) (*seal.Checkpoint, error) {
	text, err := utf8text.ReadFile(file)
	if err != nil {
		return nil, cli.UsageError(fmt.Errorf("read the checkpoint: %w", err))
	}

	if text = trimLines(text); len(text) == 0 {
		return nil, cli.UsageError(fmt.Errorf("%s is not a checkpoint: it is empty", file))
	}
	var saved api.Checkpoint
	if bytes.HasPrefix(text, []byte("{")) {
		if err := json.Unmarshal(text, &saved); err != nil {
			return nil, cli.UsageError(fmt.Errorf("%s is not a checkpoint: %w", file, err))
		}
		text = []byte(saved.SignedNote)
	}

	if err := r.trustSavedKeys(file); err != nil {
		return nil, err
	}
	if len(r.keys) == 0 && saved.Key != "" { // the output of -o json has them
		r.keys = presentKeys(&saved)
	}
	c, err := seal.Open(text, r.keys...)
	if errors.Is(err, seal.ErrUnknownKey) && len(r.keys) == 0 {
		return nil, cli.UsageError(fmt.Errorf("the signature of %s can't be checked without %s: restore that file, "+
			"or pass the signer's key as --key; `journald checkpoint --keys` lists the server's, which the operator should confirm",
			file, file+keysSuffix))
	}
	if errors.Is(err, seal.ErrUnknownKey) && r.keysFile != "" {
		err = fmt.Errorf("%w. That shows no change of records, but none can be compared with it. "+
			"If the operator confirms that key, add it as a line to %s; "+
			"`journald checkpoint -o json` lists replaced keys as formerKeys", err, r.keysFile)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, noteError(err))
	}
	r.kept = &c
	return &c, nil
}

// trimLines undoes what editors, mail and a shell's $(...) do to the white space
// of a checkpoint. As signed, each line ends with a newline and has no space around it.
func trimLines(text []byte) (trimmed []byte) {
	for line := range bytes.Lines(bytes.TrimSpace(text)) {
		trimmed = append(append(trimmed, bytes.TrimSpace(line)...), '\n')
	}
	return trimmed
}

// refuseRedacted keeps a kept checkpoint from calling a redacted file altered.
func (r *checkpointReader) refuseRedacted(records []journal.Record) error {
	if r.kept == nil || !slices.ContainsFunc(records, func(r journal.Record) bool { return r.Redacted != nil }) {
		return nil
	}
	return cli.UsageError(errors.New(
		"a redacted file lacks the hashes that a checkpoint confirms; leave out --checkpoint, or use an export without --redact"))
}
