package natsconn

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/nats-io/nats.go"
)

// PeerID returns the id under which Raft knows the server with this name. It is
// getHash in nats-server's events.go, and part of its files and its protocol.
func PeerID(name string) string {
	const digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	sum := sha256.Sum256([]byte(name))
	id := sum[:8]
	for i, b := range id {
		id[i] = digits[int(b)%len(digits)]
	}
	return string(id)
}

// RaftState is one server's view of a Raft group.
type RaftState struct {
	Server string   `json:"-"` // name of the server
	Tags   []string `json:"-"` // of the server

	Leader    string `json:"leader"`        // a [PeerID], or "" if the server knows of none
	Majority  int    `json:"quorum_needed"` // 0 if the server is not in the group
	LastIndex uint64 `json:"pindex"`        // 0 if the server's log is empty
	IsPaused  bool   `json:"paused"`        // the server waits for the messages of a snapshot
}

// AskRaft asks all servers about a Raft group of an account. It passes each
// answer to enough, until that returns true or ctx ends. system must be a
// connection of the system account.
func AskRaft(
	ctx context.Context, system *nats.Conn, account, group string, enough func(RaftState) bool,
) error {
	request, err := json.Marshal(map[string]string{"account": account, "group": group})
	if err != nil {
		return err
	}
	sub, err := system.SubscribeSync(system.NewInbox())
	if err != nil {
		return err
	}
	defer sub.Unsubscribe() //nolint:errcheck // fails only if the connection has ended, and the subscription with it
	if err := system.PublishRequest("$SYS.REQ.SERVER.PING.RAFTZ", sub.Subject, request); err != nil {
		return err
	}

	for {
		m, err := sub.NextMsgWithContext(ctx)
		if err != nil {
			return err
		}
		var answer struct {
			Server struct {
				Name string
				Tags []string
			}
			Data map[string]map[string]RaftState
		}
		if err := json.Unmarshal(m.Data, &answer); err != nil {
			return fmt.Errorf("read a server's state of Raft: %w", err)
		}
		state := answer.Data[account][group]
		state.Server, state.Tags = answer.Server.Name, answer.Server.Tags
		if enough(state) {
			return nil
		}
	}
}
