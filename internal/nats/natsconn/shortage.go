package natsconn

import (
	"errors"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsnames"
)

// ErrShortage means that a limit of the servers or the account leaves no room for a stream.
var ErrShortage = errors.New("NATS has too little room for journald")

// IsFull reports whether NATS has refused a stream for lack of memory or disk.
func IsFull(err error) bool {
	code, _ := Code(err)
	// A cluster has one code for all reasons for which it can't place a stream.
	return code == codeNoMemory || code == codeNoStorage || (code == codeNoPeers && strings.Contains(err.Error(), "insufficient storage"))
}

// ExplainShortage names the setting for which NATS has refused to create a stream,
// and wraps [ErrShortage]. It returns any other error as it is.
func ExplainShortage(err error, storage jetstream.StorageType) error {
	var remedy string
	code, _ := Code(err)
	switch {
	case code == codeTooManyStreams:
		remedy = "raise max_streams of the account"
	case code == codeStreamTooLarge:
		remedy = "raise disk_max_stream_bytes or memory_max_stream_bytes of the account, or lower nats.maxBytes"
	case IsFull(err) && storage == jetstream.MemoryStorage:
		remedy = "leases are kept in memory, so raise max_memory_store of the servers " +
			"(in NATS's Helm chart, set config.jetstream.memoryStore.enabled), or max_mem of the account"
	case IsFull(err):
		remedy = "raise max_file_store of the servers or max_file of the account, or lower nats.maxBytes " +
			"(an existing journal also needs `nats stream edit " + natsnames.Journal + " --max-bytes=SIZE`)"
	default:
		return err
	}
	return fmt.Errorf("%w: %w; %s", ErrShortage, err, remedy)
}
