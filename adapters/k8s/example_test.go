package k8s_test

import (
	"context"
	"log"
	"log/slog"
	"time"

	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// From a pod, write a leader to a ConfigMap. The document's sequence fences the
// write. A projector does this itself if its Config has the client's Connect.
func Example() {
	config, err := rest.InClusterConfig()
	if err != nil {
		log.Fatal(err)
	}
	if err := publishLeader(context.Background(), config, "default"); err != nil {
		log.Fatal(err)
	}
}

func publishLeader(ctx context.Context, config *rest.Config, namespace string) error {
	client, err := k8s.NewClient(config, k8s.Options{Now: time.Now, Logger: slog.Default()})
	if err != nil {
		return err
	}
	target, err := client.Connect("shop", journal.Target{
		Name: "configmap", Kind: k8s.ConfigMap, Layout: k8s.JSON, Namespace: namespace, Object: "shop-leaders",
	})
	if err != nil {
		return err
	}
	receipt, err := target.Push(ctx, &projector.Document{
		Group: "shop", Sequence: 120,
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
