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
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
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

// consumerConfig builds the configuration of a consumer from a client's
// request. It copies only the fields that a client may choose. The consumer
// must deliver to the sender's own inbox, because it publishes inside the
// journal's account, where any other subject is off limits to the client.
func consumerConfig(r *request, name string) (*jetstream.ConsumerConfig, *api.Problem) {
	var body struct {
		Config jetstream.ConsumerConfig `json:"config"`
	}
	if err := json.Unmarshal(r.Data, &body); err != nil {
		return nil, badRequest("read the consumer's configuration: " + err.Error())
	}

	requested := &body.Config
	isEphemeralPush := requested.Durable == "" && requested.DeliverSubject != ""
	if !isEphemeralPush || requested.AckPolicy != jetstream.AckNonePolicy {
		return nil, badRequest("with identities only ephemeral push consumers " +
			"without acknowledgements are supported")
	}
	if inbox := Inbox(r.sender.Name); !strings.HasPrefix(requested.DeliverSubject, inbox+".") {
		return nil, forbidden("to watch, connect with the inbox prefix " + inbox)
	}

	filters := requested.FilterSubjects
	if len(filters) == 0 {
		filters = []string{cmp.Or(requested.FilterSubject, ">")}
	}
	return &jetstream.ConsumerConfig{
		Name:              name,
		DeliverSubject:    requested.DeliverSubject,
		DeliverGroup:      requested.DeliverGroup,
		DeliverPolicy:     requested.DeliverPolicy,
		OptStartSeq:       requested.OptStartSeq,
		OptStartTime:      requested.OptStartTime,
		ReplayPolicy:      requested.ReplayPolicy,
		FilterSubjects:    filters,
		HeadersOnly:       requested.HeadersOnly,
		FlowControl:       requested.FlowControl,
		IdleHeartbeat:     requested.IdleHeartbeat,
		AckPolicy:         jetstream.AckNonePolicy,
		InactiveThreshold: consumerTimeout,
		MemoryStorage:     true,
		Replicas:          1,
	}, nil
}

// createConsumer creates a JetStream push consumer on behalf of a client that
// wants to watch a stream. Its messages go straight to the client and bypass
// the gateway. So the client must be allowed to read everything that the
// filters match, and the only way to revoke that access is to delete the
// consumer; see supervise.
func (g *Gateway) createConsumer(
	ctx context.Context, r *request, stream, name string,
) *api.Problem {
	config, refusal := consumerConfig(r, name)
	if refusal != nil {
		return refusal
	}
	if stream == leadersStream && len(config.FilterSubjects) == 1 {
		config.FilterSubjects = narrow(config.FilterSubjects[0], g.rules().Of(r.sender))
	}
	for _, filter := range config.FilterSubjects {
		group, component := scopeOf(stream, filter)
		if refusal := g.opts.Service.AdmitRead(ctx, group, component); refusal != nil {
			return refusal
		}
	}

	body, err := json.Marshal(map[string]any{
		"stream_name": stream,
		"config":      config,
		"action":      "create",
	})
	if err != nil {
		return badRequest(err.Error())
	}
	release, refusal := g.opts.Service.AdmitWatcher(ctx)
	if refusal != nil {
		return refusal
	}

	consumerID := stream + "." + name
	var created consumerReply
	m, err := g.callJetStream(ctx, createConsumerPrefix+consumerID, body, &created)
	if created.Error != nil {
		release()
	} else {
		// Only an explicit error proves that there is no consumer. After a
		// timeout it may exist, so it must be supervised as well.
		isAllowed := func() bool { return g.mayRead(r.sender, stream, config.FilterSubjects) }
		g.supervise(ctx, consumerID, release, isAllowed)
	}
	if err != nil {
		return unavailable(err)
	}
	g.reply(r, nil, m.Data)
	return nil
}

// narrow replaces a filter for all keys of the bucket of leaders by filters for
// the keys that some rules name. It keeps the filter if a rule has a pattern,
// since a watch that silently lacks keys would be worse than a refusal.
func narrow(filter string, rules access.Rules) []string {
	isPattern := func(name string) bool { return strings.HasSuffix(name, "*") }
	var whole, single []string
	for _, rule := range rules {
		if rule.Groups == nil || slices.ContainsFunc(slices.Concat(rule.Groups, rule.Components), isPattern) {
			return []string{filter}
		}
		for _, group := range rule.Groups {
			if rule.Components == nil {
				whole = append(whole, leadersPrefix+strings.TrimSuffix(journal.Key(group, ""), "_")+"*")
			}
			for _, component := range rule.Components {
				single = append(single, leadersPrefix+journal.Key(group, component))
			}
		}
	}
	if isAll := slices.Contains([]string{">", leadersPrefix + ">", leadersPrefix + "*.*"}, filter); !isAll || len(rules) == 0 {
		return []string{filter}
	}

	// NATS refuses filters that overlap.
	single = slices.DeleteFunc(single, func(key string) bool { return slices.Contains(whole, key[:strings.LastIndexByte(key, '.')]+".*") })
	return slices.Compact(slices.Sorted(slices.Values(append(whole, single...))))
}

// mayRead reports whether the current rules let id read everything that the
// filters match.
func (g *Gateway) mayRead(id *access.Identity, stream string, filters []string) bool {
	for _, filter := range filters {
		group, component := scopeOf(stream, filter)
		if g.rules().Allow(id, access.Read, group, component) == nil {
			return false
		}
	}
	return true
}

// supervise starts a goroutine that polls a consumer, and calls release once it
// is gone. It deletes the consumer when its owner loses the right to read. When
// the gateway stops, it makes one last attempt to delete it. consumerID has the
// form STREAM.NAME.
func (g *Gateway) supervise(
	ctx context.Context, consumerID string, release func(), isAllowed func() bool,
) {
	slot := &consumerSlot{release: sync.OnceFunc(release)}
	g.mu.Lock()
	g.consumers[consumerID] = slot
	g.mu.Unlock()

	g.tasks.Go(func() {
		for running := true; running; {
			running = sleep.For(ctx, consumerCheckInterval)
			operation := consumerInfoPrefix
			if !running || !isAllowed() {
				operation = deleteConsumerPrefix
			}

			var reply consumerReply
			_, err := g.callJetStream(context.WithoutCancel(ctx), operation+consumerID, nil, &reply)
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

// manageConsumer forwards a request to describe or delete a consumer. The
// operation is consumerInfoPrefix or deleteConsumerPrefix.
func (g *Gateway) manageConsumer(
	ctx context.Context, r *request, operation, consumerID string,
) *api.Problem {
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
	g.reply(r, nil, m.Data)
	return nil
}

// answerFlowControl forwards a client's flow control reply, which lets a
// consumer send more messages. The consumer's name is the second to last token
// of the subject, and must have the sender's prefix.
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
