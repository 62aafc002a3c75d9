package replay_test

import (
	"context"
	"fmt"
	"log"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/source"
)

// Print the leaders in an exported file, and why they had to yield. The URL of a
// server or the location of an archive works in place of the file.
func Example() {
	records, err := source.Open("testdata/v1/managed-transfer-waits-for-the-release.jsonl", source.Options{})
	if err != nil {
		log.Fatal(err)
	}
	timeline := replay.NewTimeline(replay.Options{Kinds: []string{"confirmed", "yield"}, Emit: func(e *replay.Entry) error {
		_, err := fmt.Println(e.Says)
		return err
	}})
	err = records.Each(context.Background(), 1, func(batch []journal.Record) error {
		for i := range batch {
			if err := timeline.Add(&batch[i]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// vk-1 confirmed its address vk-1:6379
	// vk-1 was told to step down for vk-2: host maintenance
	// vk-2 confirmed its address vk-2:6379
}
