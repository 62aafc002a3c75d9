// Command cloudevents reports a leader with the JetStream sender of the CloudEvents SDK,
// in its default settings. Its arguments are a URL of NATS and a mode, binary or structured.
package main

import (
	"context"
	"log"
	"os"

	"github.com/cloudevents/sdk-go/protocol/nats_jetstream/v2"
	cloudevents "github.com/cloudevents/sdk-go/v2"
	"github.com/cloudevents/sdk-go/v2/binding"
)

func main() {
	ctx, mode := context.Background(), os.Args[2]
	if mode == "structured" {
		ctx = binding.WithForceStructured(ctx)
	}
	if err := send(ctx, mode, "grant", map[string]any{"candidate": "a", "session": mode}); err != nil {
		log.Fatal(err)
	}
	if err := send(ctx, mode, "confirm", map[string]any{"candidate": "a", "session": mode, "address": mode, "attempt": 1}); err != nil {
		log.Fatal(err)
	}
}

// send reports an event of a component in the group shop.
func send(ctx context.Context, component, kind string, data map[string]any) error {
	sender, err := nats_jetstream.NewSender(os.Args[1], "LEADERSHIP", "leadership.shop."+component+"."+kind, nil, nil)
	if err != nil {
		return err
	}
	defer sender.Conn.Close()
	client, err := cloudevents.NewClient(sender, cloudevents.WithUUIDs(), cloudevents.WithTimeNow())
	if err != nil {
		return err
	}

	event := cloudevents.NewEvent()
	event.SetSource("candidate/a")
	event.SetType("leadership." + kind + ".v1")
	event.SetSubject("shop/" + component)
	if err := event.SetData(cloudevents.ApplicationJSON, data); err != nil {
		return err
	}
	if result := client.Send(ctx, event); !cloudevents.IsACK(result) {
		return result
	}
	return nil
}
