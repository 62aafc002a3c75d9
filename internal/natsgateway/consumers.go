package natsgateway

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/sleep"
)

const (
	// consumerTimeout is the lifetime of a consumer without a subscriber.
	consumerTimeout = 10 * time.Second

	// consumerCheckInterval is the time between two checks that a consumer
	// still exists and is still allowed.
	consumerCheckInterval = 2 * time.Second
)

// consumerSlot is a consumer that counts as a watcher.
type consumerSlot struct {
	release func()
}

// consumerReply is the part of JetStream's replies that the gateway needs.
type consumerReply struct {
	Error *jetstream.APIError `json:"error"`
}

// consumerName returns a name with the prefix of its owner. So nobody can reach
// the consumers of others, or those of journald.
func consumerName(owner *access.Identity, name string) string {
	sum := sha256.Sum256([]byte(owner.Name))
	prefix := fmt.Sprintf("%x-", sum[:12])
	return prefix + strings.TrimPrefix(name, prefix)
}

// consumerConfig returns the configuration for a request to create a consumer.
func consumerConfig(r *request, name string) (*jetstream.ConsumerConfig, *api.Problem) {
	var in struct {
		Config jetstream.ConsumerConfig `json:"config"`
	}
	if err := json.Unmarshal(r.Data, &in); err != nil {
		return nil, badRequest("read the consumer's configuration: " + err.Error())
	}
	c := &in.Config
	if c.Durable != "" || c.DeliverSubject == "" || c.AckPolicy != jetstream.AckNonePolicy {
		return nil, badRequest("with identities only ephemeral push consumers without acknowledgements are supported")
	}
	if inbox := Inbox(r.sender.Name); !strings.HasPrefix(c.DeliverSubject, inbox+".") {
		return nil, forbidden("to watch, connect with the inbox prefix " + inbox)
	}
	filters := c.FilterSubjects
	if len(filters) == 0 {
		filters = []string{cmp.Or(c.FilterSubject, ">")}
	}
	return &jetstream.ConsumerConfig{
		Name:              name,
		DeliverSubject:    c.DeliverSubject,
		DeliverGroup:      c.DeliverGroup,
		DeliverPolicy:     c.DeliverPolicy,
		OptStartSeq:       c.OptStartSeq,
		OptStartTime:      c.OptStartTime,
		ReplayPolicy:      c.ReplayPolicy,
		FilterSubjects:    filters,
		HeadersOnly:       c.HeadersOnly,
		FlowControl:       c.FlowControl,
		IdleHeartbeat:     c.IdleHeartbeat,
		AckPolicy:         jetstream.AckNonePolicy,
		InactiveThreshold: consumerTimeout,
		MemoryStorage:     true,
		Replicas:          1,
	}, nil
}

func (g *Gateway) createConsumer(ctx context.Context, r *request, stream, name string) *api.Problem {
	config, refusal := consumerConfig(r, name)
	if refusal != nil {
		return refusal
	}
	for _, filter := range config.FilterSubjects {
		group, component := scopeOf(stream, filter)
		if refusal := g.opts.API.AdmitRead(ctx, group, component); refusal != nil {
			return refusal
		}
	}
	body, err := json.Marshal(map[string]any{"stream_name": stream, "config": config, "action": "create"})
	if err != nil {
		return badRequest(err.Error())
	}
	release, refusal := g.opts.API.AdmitWatcher(ctx)
	if refusal != nil {
		return refusal
	}
	path := stream + "." + name
	var created consumerReply
	m, err := g.ask(ctx, createConsumerPrefix+path, body, &created)
	if created.Error != nil {
		release()
	} else { // without an answer the consumer may exist too
		g.supervise(ctx, path, release, func() bool { return g.mayRead(r.sender, stream, config.FilterSubjects) })
	}
	if err != nil {
		return unavailable(err)
	}
	g.reply(r, nil, m.Data)
	return nil
}

func (g *Gateway) mayRead(id *access.Identity, stream string, filters []string) bool {
	return !slices.ContainsFunc(filters, func(filter string) bool {
		group, component := scopeOf(stream, filter)
		return g.opts.Access().Rules.Allow(id, access.Read, group, component) == nil
	})
}

// supervise calls release when a consumer is gone. It deletes the consumer when
// its owner loses the right to read, or when the gateway stops.
func (g *Gateway) supervise(ctx context.Context, path string, release func(), isAllowed func() bool) {
	slot := &consumerSlot{release: sync.OnceFunc(release)}
	g.mu.Lock()
	g.consumers[path] = slot
	g.mu.Unlock()
	g.tasks.Go(func() {
		for running := true; running; {
			running = sleep.For(ctx, consumerCheckInterval)
			verb := consumerInfoPrefix
			if !running || !isAllowed() {
				verb = deleteConsumerPrefix
			}
			var reply consumerReply
			if _, err := g.ask(context.WithoutCancel(ctx), verb+path, nil, &reply); err != nil {
				g.opts.Logger.DebugContext(ctx, "consumer not checked", "error", err)
			}
			if reply.Error != nil && reply.Error.Code == http.StatusNotFound {
				break
			}
		}
		slot.release()
		g.mu.Lock()
		defer g.mu.Unlock()
		if g.consumers[path] == slot {
			delete(g.consumers, path)
		}
	})
}

// manageConsumer describes or deletes a consumer.
func (g *Gateway) manageConsumer(ctx context.Context, r *request, verb, path string) *api.Problem {
	if refusal := g.opts.API.AdmitRequest(ctx); refusal != nil {
		return refusal
	}
	g.mu.Lock()
	slot := g.consumers[path]
	g.mu.Unlock()
	var reply consumerReply
	m, err := g.ask(ctx, verb+path, nil, &reply)
	if err != nil {
		return unavailable(err)
	}
	if verb == deleteConsumerPrefix && reply.Error == nil && slot != nil {
		slot.release() // the client may start its next watcher at once
	}
	g.reply(r, nil, m.Data)
	return nil
}

// answerFlowControl lets a consumer send more. Its name is the last token but
// one of the subject.
func (g *Gateway) answerFlowControl(r *request) *api.Problem {
	tokens := strings.Split(r.Subject, ".")
	if name := tokens[len(tokens)-2]; name != consumerName(r.sender, name) {
		return forbidden("the consumer does not belong to " + r.sender.Name)
	}
	if err := g.conn.Publish(r.Subject, nil); err != nil {
		return unavailable(err)
	}
	return nil
}
