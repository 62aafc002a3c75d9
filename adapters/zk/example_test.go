package zk_test

import (
	"context"
	"log"
	"log/slog"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Write a leader to a znode. The document's sequence fences the write. A projector
// does this itself if its Config has the client's Connect.
func Example() {
	if err := publishLeader(context.Background(), []string{"127.0.0.1:2181"}); err != nil {
		log.Fatal(err)
	}
}

func publishLeader(ctx context.Context, servers []string) error {
	client, err := zk.NewClient(ctx, zk.Options{Servers: servers, Logger: slog.Default()})
	if err != nil {
		return err
	}
	defer client.Close()
	target, err := client.Connect("shop", journal.Target{Name: "znode", Kind: zk.Kind, Layout: zk.JSON, Path: "/shop-leaders/{component}"})
	if err != nil {
		return err
	}
	receipt, err := target.Push(ctx, &projector.Document{
		Group: "shop", Component: "web", Sequence: 120,
		Entries: map[string]projector.Entry{"web": {
			Sequence: 120,
			Leader:   &journal.LeaderInfo{Session: "S2", Candidate: "web-2", Address: "http://web-2:8080"},
		}},
	})
	if err != nil {
		return err // projector.ErrSuperseded, if the target has a higher sequence
	}
	log.Printf("web-2 is published at revision %d", receipt.Revision)
	return nil
}
