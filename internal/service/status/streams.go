package status

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/journal/natslog"
)

// streamNames returns the streams of journald, the journal first.
func streamNames() []string {
	const kv = natsnames.KV
	return []string{
		natsnames.Journal, kv + natsnames.Alive, kv + natsnames.Lease,
		kv + natsnames.Leaders, kv + natsnames.Seals, natsnames.Objects + natsnames.Snapshots, kv + natsnames.Observers,
	}
}

func (s *Sampler) infoSubject(stream string) string {
	return natsconn.InDomain(s.opts.JetStream, jetstream.DefaultAPIPrefix+"STREAM.INFO."+stream)
}

// streamSample is the result of the last request about a stream.
type streamSample struct {
	outcome             // whether a leader with a majority has answered
	copies   []api.Copy // nil unless it has
	isAbsent bool       // by the last answer, it does not exist or may not be read

	bytes, maxBytes int64

	fault error   // by the last answer of a leader; see inspect
	found outcome // fails while NATS says that there is no such stream
}

func (s *Sampler) sampleStream(ctx context.Context, name string) {
	var copies []api.Copy
	var err error
	info := &jetstream.StreamInfo{}
	if js := s.opts.JetStream; js.Conn().IsConnected() && !s.isDenied(s.infoSubject(name)) {
		var stream jetstream.Stream
		if stream, err = js.Stream(ctx, name); err == nil {
			info = stream.CachedInfo()
			copies = copiesOf(info.Cluster, js.Conn().ConnectedServerName(), s.voters())
		}
	}
	// Some buckets are made on first use. The journal must exist.
	isAbsent := name != natslog.Name &&
		(errors.Is(err, jetstream.ErrStreamNotFound) || s.isDenied(s.infoSubject(name)))

	s.mu.Lock()
	defer s.mu.Unlock()
	sample := s.streams[name]
	sample.copies, sample.bytes, sample.maxBytes = copies, int64(info.State.Bytes), info.Config.MaxBytes //nolint:gosec // a size
	sample.isAbsent = isAbsent || (sample.isAbsent && copies == nil)
	sample.set(copies != nil || sample.isAbsent)
	switch {
	case copies != nil:
		sample.fault = s.inspect(info)
		sample.found.set(true)
	case errors.Is(err, jetstream.ErrStreamNotFound):
		sample.fault = nil
		sample.found.set(false)
	}
}

// copiesOf returns the copies that the leader of a stream has reported, or nil
// if it does not hear a majority: another server may lead by now.
func copiesOf(info *jetstream.ClusterInfo, connectedServer string, voters map[string]bool) []api.Copy {
	if info == nil {
		info = &jetstream.ClusterInfo{Leader: connectedServer}
	}

	stream := api.Stream{Copies: []api.Copy{{Server: info.Leader, State: api.CopyLeader, Lag: new(uint64)}}}
	for _, p := range info.Replicas {
		// NATS forgets the name of a server that is away when it restarts.
		for name := range voters {
			if natsconn.PeerID(name) == p.Peer {
				p.Name = name
			}
		}
		isHeard, isVoter := voters[p.Name]
		wasNeverSeen := p.Active == 0 && !p.Current
		c := api.Copy{Server: p.Name, State: api.CopyCurrent, Lag: &p.Lag}
		switch {
		case p.Offline, p.Active > silentAfter, wasNeverSeen, isVoter && !isHeard:
			c.State, c.Lag = api.CopyAway, nil
		case !p.Current:
			c.State = api.CopyBehind
		}
		stream.Copies = append(stream.Copies, c)
	}

	if info.Leader == "" || 2*stream.Reachable() <= len(stream.Copies) {
		return nil
	}
	slices.SortFunc(stream.Copies, func(a, b api.Copy) int { return strings.Compare(a.Server, b.Server) })
	return stream.Copies
}
