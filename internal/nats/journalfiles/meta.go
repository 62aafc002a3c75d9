package journalfiles

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"os"
	"path/filepath"
	"strconv"

	"encoding/json/v2"

	"github.com/minio/highwayhash"

	"github.com/leadership-journal/journald/internal/nats/identity"
	"github.com/leadership-journal/journald/journal/natslog"
)

// streamInfo is the metadata that a NATS server keeps beside a stream's
// records: in meta.inf (the configuration) and index.db (the state when it was
// last saved). The index reveals records that are missing from the end of the
// journal, which the remaining records can't.
type streamInfo struct {
	identity   identity.Journal
	replicated bool
	mayBeCut   bool   // see [natslog.HasRetention]
	skipped    uint64 // see [natslog.Log.Skipped]
	imported   uint64 // see [natslog.Log.Imported]
	last       uint64 // newest sequence according to the index, or 0 if unknown
	index      streamIndex
}

// streamIndex is the content of index.db. It is zero if that is unknown.
type streamIndex struct {
	messages, bytes, first, last uint64
	lastSum                      []byte // checksum of the newest entry
}

// readStreamInfo reads the metadata in a stream's directory. A damaged or
// missing file is not an error, since the server can create it again. The
// fields that depend on it stay zero.
func readStreamInfo(dir string) (info streamInfo) {
	var config struct {
		Replicas int               `json:"num_replicas"`
		Metadata map[string]string `json:"metadata"`
	}
	text, err := os.ReadFile(filepath.Join(dir, "meta.inf"))
	if err != nil || json.Unmarshal(text, &config) != nil {
		return info
	}
	info.identity = identity.Parse(config.Metadata[identity.Metadata])
	info.replicated = config.Replicas > 1
	info.mayBeCut = config.Metadata[natslog.RetentionMetadata] != ""
	info.skipped, _ = strconv.ParseUint(config.Metadata[natslog.SkippedMetadata], 10, 64)
	info.imported, _ = strconv.ParseUint(config.Metadata[natslog.ImportedMetadata], 10, 64)

	if state, err := os.ReadFile(filepath.Join(dir, "msgs", "index.db")); err == nil {
		info.index = readState(state)
	}
	if !info.replicated { // the index of a replica may be newer than its blocks
		info.last = info.index.last
	}
	return info
}

// Identity returns that of the journal in a data directory, or "" if its files have none.
func Identity(dataDir string) identity.Journal {
	dir, err := findStream(dataDir)
	if err != nil {
		return ""
	}
	return readStreamInfo(dir).identity
}

// readState parses index.db. If the file is damaged, the result is zero.
//
// The format is that of nats-server 2.15, filestore.go (writeFullState): magic,
// version, number of messages, their bytes, first sequence, its time, last
// sequence, and more fields. At the end are the checksum of the newest entry,
// and a checksum of the file.
func readState(state []byte) (index streamIndex) {
	const (
		magic      = 11
		maxVersion = 4
		headerSize = 2 // magic and version
	)

	end := len(state) - highwayhash.Size64
	if end < headerSize+highwayhash.Size64 || state[0] != magic || state[1] > maxVersion {
		return streamIndex{}
	}

	key := sha256.Sum256([]byte(natslog.Name))
	hash, err := highwayhash.NewDigest64(key[:])
	if err != nil {
		return streamIndex{}
	}
	_, _ = hash.Write(state[:end])
	if !bytes.Equal(hash.Sum(nil), state[end:]) {
		return streamIndex{}
	}

	// The time is a signed varint, but Uvarint skips it just as well.
	rest := state[headerSize:end]
	for _, field := range []*uint64{&index.messages, &index.bytes, &index.first, new(uint64), &index.last} {
		value, n := binary.Uvarint(rest)
		if n <= 0 {
			return streamIndex{}
		}
		*field, rest = value, rest[n:]
	}
	index.lastSum = state[end-highwayhash.Size64 : end]
	return index
}
