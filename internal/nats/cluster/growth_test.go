package cluster

import (
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal/natslog"
)

func connectToPlainServer(t *testing.T) *nats.Conn {
	t.Helper()
	s, err := server.NewServer(&server.Options{DontListen: true, NoSigs: true, JetStream: true, StoreDir: t.TempDir()})
	require.NoError(t, err)
	s.Start()
	t.Cleanup(s.Shutdown)
	require.True(t, s.ReadyForConnections(time.Minute))
	conn, err := nats.Connect("", nats.InProcessServer(s), nats.Timeout(time.Minute))
	require.NoError(t, err)
	t.Cleanup(conn.Close)
	return conn
}

func TestEmptyMembersThatAnswerFirstCreateNoJournal(t *testing.T) {
	m := &Member{system: connectToPlainServer(t), opts: Options{Log: natslog.Options{Replicas: 3}}}
	_, err := m.system.Subscribe("$SYS.REQ.SERVER.PING.RAFTZ", func(request *nats.Msg) {
		for _, s := range []string{`"b"`, `"c"`, `"a","tags":["` + knowsJournalTag + `"]`} {
			if err := request.Respond([]byte(`{"server":{"name":` + s + `}}`)); err != nil {
				t.Error(err)
			}
		}
	})
	require.NoError(t, err)

	members := []string{natsconn.PeerID("b"), natsconn.PeerID("c"), natsconn.PeerID("a")}
	awaited, err := m.awaitedConsent(t.Context(), members[:2])
	require.NoError(t, err)
	require.Contains(t, awaited, "3 members")
	awaited, err = m.awaitedConsent(t.Context(), members)
	require.NoError(t, err)
	require.Contains(t, awaited, "the journal that member a brings")
}

func TestCopyOfABucketIsRetriedAfterALateMessage(t *testing.T) {
	js, err := jetstream.New(connectToPlainServer(t))
	require.NoError(t, err)
	_, err = js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "bucket", Storage: jetstream.MemoryStorage})
	require.NoError(t, err)
	_, err = js.Publish(t.Context(), "bucket", []byte("of the attempt before"))
	require.NoError(t, err)

	w := bucketWriter{js: js}
	require.NoError(t, w.write(t.Context(), &jetstream.RawStreamMsg{Subject: "bucket"}))
	require.True(t, natsconn.IsTemporary(w.flush(t.Context())))
}

// Empty members refuse the routes of the one that brings the journal, and open their own.
func TestEmptyMembersAreNotTakenForAnotherCluster(t *testing.T) {
	m := &Member{admission: &admission{}, peers: &peers{pings: awayAfter, answers: map[string]answer{"a": {ping: awayAfter}}}}
	m.admission.WasRefused()
	require.Contains(t, m.whyAlone(), "they refuse this member")
	m.peers.answers["b"] = answer{ping: awayAfter}
	require.Empty(t, m.whyAlone())
}
