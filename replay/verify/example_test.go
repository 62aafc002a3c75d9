package verify_test

import (
	"context"
	"fmt"
	"log"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/replay/source"
	"github.com/leadership-journal/journald/replay/verify"
)

// Compare a journal with the Merkle root of a checkpoint that was saved elsewhere.
// This root is that of another journal.
func ExampleClaim() {
	root, err := tlog.ParseHash("47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=")
	if err != nil {
		log.Fatal(err)
	}
	records, err := source.Open("../testdata/v1/managed-transfer-waits-for-the-release.jsonl", source.Options{})
	if err != nil {
		log.Fatal(err)
	}
	var summary verify.Summary
	summary, err = verify.Run(context.Background(), records, verify.Options{
		Claims: []verify.Claim{{By: "the saved checkpoint", Sequence: 5, Root: root}},
		Report: func(v verify.Violation) { fmt.Println("differs up to record", v.Sequence) },
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("violations:", summary.Violations)
	// Output:
	// differs up to record 5
	// violations: 1
}
