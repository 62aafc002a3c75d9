// Auditor verifies a journal, and prints who has led. It reads a server, an
// exported file or an archive, and exits with 1 if something is wrong:
//
//	auditor http://127.0.0.1:8086
//	auditor -token-file auditor.token -ca-file ca.crt https://journald:8086
//	auditor journal.jsonl.gz
//	auditor s3://backups/journald
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/source"
	"github.com/leadership-journal/journald/replay/verify"
)

func main() {
	var options source.Options
	flag.StringVar(&options.TokenFile, "token-file", "", "file with the token of an auditor")
	flag.StringVar(&options.CA, "ca-file", "", "file with the CA of the server")
	flag.Parse()
	if flag.NArg() != 1 {
		log.Fatal("name one journal: a server's URL, an exported file or an archive")
	}
	if err := run(context.Background(), os.Stdout, flag.Arg(0), options); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, out io.Writer, location string, options source.Options) error {
	records, err := source.Open(location, options)
	if err != nil {
		return err
	}
	if err := printLeaders(ctx, out, records); err != nil {
		return err
	}

	summary, err := verify.Run(ctx, records, verify.Options{Report: func(v verify.Violation) {
		fmt.Fprintf(out, "record %d violates the rule %q: %s\n", v.Sequence, v.Rule, v.Detail)
	}})
	if err != nil {
		return err
	}
	if summary.Violations > 0 {
		return fmt.Errorf("violations in the journal: %d", summary.Violations)
	}
	fmt.Fprintf(out, "%d records verified, view %s\n", summary.Records, summary.View)
	return nil
}

func printLeaders(ctx context.Context, out io.Writer, records replay.Source) error {
	timeline := replay.NewTimeline(replay.Options{Kinds: []string{"confirmed"}, Emit: func(e *replay.Entry) error {
		_, err := fmt.Fprintf(out, "%s %s/%s: %s at %s\n", e.Time.Format(time.RFC3339), e.Group, e.Component, e.Candidate, e.Address)
		return err
	}})
	return records.Each(ctx, 1, func(batch []journal.Record) error {
		for i := range batch {
			if err := timeline.Add(&batch[i]); err != nil {
				return err
			}
		}
		return nil
	})
}
