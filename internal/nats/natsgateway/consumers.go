package natsgateway

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/wire/protocol"
)

const (
	// consumerTimeout is the lifetime of a consumer without a subscriber.
	consumerTimeout = 10 * time.Second

	// consumerCheckInterval is the time between two checks that a consumer
	// still exists and is still allowed.
	consumerCheckInterval = 2 * time.Second
)

// consumerSlot is the place that a consumer takes up in its owner's limit of
// watchers.
type consumerSlot struct {
	release func() // frees the slot; may be called more than once
}

// consumerReply is the part of JetStream's replies that the gateway needs.
type consumerReply struct {
	Error *jetstream.APIError `json:"error"`
}

// consumerName prefixes a name with a hash of its owner, unless it already has
// that prefix. Every name from a client passes through here, so a client can't
// address the consumers of other identities or of journald.
func consumerName(owner *access.Identity, name string) string {
	sum := sha256.Sum256([]byte(owner.Name))
	prefix := fmt.Sprintf("%x-", sum[:12])
	return prefix + strings.TrimPrefix(name, prefix)
}

// createConsumer creates a JetStream push consumer on behalf of a client that
// wants to watch a stream. Its messages go straight to the client and bypass
// the gateway. So the client must be allowed to read everything that the
// filters match, and the only way to revoke that access is to delete the
// consumer; see supervise. The limit readBytes does not apply to its messages.
func (g *Gateway) createConsumer(
	ctx context.Context, r *request, stream, name string,
) *protocol.Problem {
	config, refusal := consumerConfig(r, name)
	if refusal != nil {
		return refusal
	}
	w := &watch{owner: r.sender, stream: stream, config: config}
	w.fitTo(g.opts.Access().Rules)
	for _, filter := range config.FilterSubjects {
		group, component := scopeOf(stream, filter)
		if refusal := g.opts.Service.AdmitRead(ctx, group, component); refusal != nil {
			return refusal
		}
	}

	release, refusal := g.opts.Service.AdmitWatcher(ctx)
	if refusal != nil {
		return refusal
	}

	var created consumerReply
	m, err := g.addConsumer(ctx, w, &created)
	if created.Error != nil {
		release()
	} else {
		// Only an explicit error proves that there is no consumer. After a
		// timeout it may exist, so it must be supervised as well.
		g.supervise(ctx, w, release)
	}
	if err != nil {
		return unavailable(err)
	}
	return g.replyConsumer(r, m)
}

// mayRead reports whether the current rules let id read everything that the
// filters match.
func (g *Gateway) mayRead(id *access.Identity, stream string, filters []string) bool {
	for _, filter := range filters {
		group, component := scopeOf(stream, filter)
		if g.opts.Access().Rules.Allow(id, access.Read, group, component) == nil {
			return false
		}
	}
	return true
}

// supervise starts a goroutine that polls a consumer, and calls release once it
// is gone. When the gateway stops, it makes one last attempt to delete it.
func (g *Gateway) supervise(ctx context.Context, w *watch, release func()) {
	consumerID := w.id()
	slot := &consumerSlot{release: sync.OnceFunc(release)}
	g.mu.Lock()
	g.consumers[consumerID] = slot
	g.mu.Unlock()

	g.tasks.Go(func() {
		for running := true; running; {
			running = sleep.For(ctx, consumerCheckInterval)
			reply, err := g.checkConsumer(context.WithoutCancel(ctx), w, !running)
			if err != nil {
				g.opts.Logger.DebugContext(ctx, "consumer not checked", "error", err)
			}
			if reply.Error != nil && reply.Error.Code == http.StatusNotFound {
				break
			}
		}
		slot.release()

		// The client may have created a new consumer with the same name in the
		// meantime. Its slot must stay.
		g.mu.Lock()
		defer g.mu.Unlock()
		if g.consumers[consumerID] == slot {
			delete(g.consumers, consumerID)
		}
	})
}

// checkConsumer applies the current rules to a consumer, and returns JetStream's last reply.
//
// If they name other keys, it replaces the consumer by one that sends all current
// values to the same inbox. An ordered client sees the numbers of the messages
// begin again, and resumes at once. Any other just goes on reading.
func (g *Gateway) checkConsumer(ctx context.Context, w *watch, isStopping bool) (reply consumerReply, err error) {
	next := watch{owner: w.owner, stream: w.stream, config: new(*w.config)}
	next.fitTo(g.opts.Access().Rules)
	mustEnd := isStopping || !g.mayRead(w.owner, w.stream, next.config.FilterSubjects)
	if !mustEnd && slices.Equal(next.config.FilterSubjects, w.config.FilterSubjects) {
		_, err = g.callJetStream(ctx, consumerInfoPrefix+w.id(), nil, &reply)
		return reply, err
	}

	if _, err = g.callJetStream(ctx, deleteConsumerPrefix+w.id(), nil, &reply); mustEnd || err != nil || reply.Error != nil {
		return reply, err
	}
	*w = next
	w.beginWithAllValues()
	_, err = g.addConsumer(ctx, w, &reply)
	return reply, err
}

func (g *Gateway) addConsumer(ctx context.Context, w *watch, reply *consumerReply) (*nats.Msg, error) {
	body, err := json.Marshal(map[string]any{"stream_name": w.stream, "config": w.config, "action": "create"})
	if err != nil {
		return nil, fmt.Errorf("encode the consumer's configuration: %w", err)
	}
	return g.callJetStream(ctx, createConsumerPrefix+w.id(), body, reply)
}

// replyConsumer passes on JetStream's reply about a consumer.
func (g *Gateway) replyConsumer(r *request, m *nats.Msg) *protocol.Problem {
	data, err := asRequested(m.Data)
	if err != nil {
		return unavailable(fmt.Errorf("read the answer of JetStream: %w", err))
	}
	g.reply(r, nil, data)
	return nil
}

// manageConsumer forwards a request to describe or delete a consumer. The
// operation is consumerInfoPrefix or deleteConsumerPrefix.
func (g *Gateway) manageConsumer(
	ctx context.Context, r *request, operation, consumerID string,
) *protocol.Problem {
	if refusal := g.opts.Service.AdmitRequest(ctx); refusal != nil {
		return refusal
	}
	g.mu.Lock()
	slot := g.consumers[consumerID]
	g.mu.Unlock()

	var reply consumerReply
	m, err := g.callJetStream(ctx, operation+consumerID, nil, &reply)
	if err != nil {
		return unavailable(err)
	}
	if operation == deleteConsumerPrefix && reply.Error == nil && slot != nil {
		// Do not wait for supervise to notice, since the client may start its
		// next watcher at once.
		slot.release()
	}
	return g.replyConsumer(r, m)
}

// answerFlowControl forwards a client's flow control reply, which lets a
// consumer send more messages. The consumer's name is the second to last token
// of the subject, and must have the sender's prefix.
func (g *Gateway) answerFlowControl(r *request) *protocol.Problem {
	tokens := strings.Split(r.Subject, ".")
	if name := tokens[len(tokens)-2]; name != consumerName(r.sender, name) {
		return forbidden("the consumer does not belong to " + r.sender.Name)
	}
	if err := g.conn.Load().Publish(r.Subject, nil); err != nil {
		return unavailable(err)
	}
	return nil
}
