package zk

import (
	"context"
	"crypto"
	_ "crypto/sha1" //nolint:gosec // ZooKeeper's default
	_ "crypto/sha256"
	_ "crypto/sha3"
	_ "crypto/sha512"
	"encoding/base64"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	gozk "github.com/go-zookeeper/zk"
	"github.com/google/uuid"
)

// noVersion is the version of no node. ZooKeeper checks the ACL first, so a write with it tests a right.
const noVersion = -2

var errUnknownHash = errors.New("the server's DigestAuthenticationProvider.digestAlg is not SHA-1, SHA-2 or SHA-3")

// user is journald in the ACLs of one server.
type user struct {
	acl       []gozk.ACL // of new nodes
	formerIDs []string   // name the earlier digests in an ACL
}

func validateDigest(digest string) error {
	if name, password, _ := strings.Cut(digest, ":"); digest != "" && (name == "" || password == "") {
		return errors.New("the digest is not user:password")
	}
	return nil
}

// digestHashes returns the values of DigestAuthenticationProvider.digestAlg, the likely ones first.
func digestHashes() []crypto.Hash {
	return []crypto.Hash{
		crypto.SHA1, crypto.SHA256, crypto.SHA3_256, crypto.SHA512, crypto.SHA3_512, crypto.SHA384, crypto.SHA3_384,
		crypto.SHA224, crypto.SHA3_224, crypto.SHA512_256, crypto.SHA512_224,
	}
}

// digestID returns the name of user:password in an ACL.
func digestID(hash crypto.Hash, digest string) string {
	name, _, _ := strings.Cut(digest, ":")
	h := hash.New()
	h.Write([]byte(digest))
	return name + ":" + base64.StdEncoding.EncodeToString(h.Sum(nil))
}

// digestACL lets only one user change a node. Everybody may still read it, so
// that clients can find the leader without credentials.
func digestACL(hash crypto.Hash, digest string) []gozk.ACL {
	return append([]gozk.ACL{{Perms: gozk.PermAll, Scheme: "digest", ID: digestID(hash, digest)}}, gozk.WorldACL(gozk.PermRead)...)
}

// isOwnACL reports whether journald gives its nodes this ACL, on a server with any hash.
func (s *session) isOwnACL(acl []gozk.ACL) bool {
	if s.digest == "" {
		return slices.Equal(acl, gozk.WorldACL(gozk.PermAll))
	}
	return slices.ContainsFunc(digestHashes(), func(hash crypto.Hash) bool { return slices.Equal(acl, digestACL(hash, s.digest)) })
}

// user returns how the session's server names journald, which depends on the hash that it is set to.
//
// With the scheme auth the server would compute the id itself. But it would also give all
// rights to the former passwords and to the client's certificate.
func (o *object) user(ctx context.Context, s *session) (*user, error) {
	if s.digest == "" {
		return &user{acl: gozk.WorldACL(gozk.PermAll)}, nil
	}
	if u := s.knownUser.Load(); u != nil {
		return u, nil
	}

	hash, err := s.findHashNear(ctx, o.fencePath)
	if err != nil {
		return nil, err
	}
	u := &user{acl: digestACL(hash, s.digest)}
	for _, digest := range s.formerDigests {
		u.formerIDs = append(u.formerIDs, digestID(hash, digest))
	}
	s.knownUser.Store(u)
	return u, nil
}

// findHashNear asks below a node, or else below the nearest ancestor that lets journald create one.
func (s *session) findHashNear(ctx context.Context, name string) (crypto.Hash, error) {
	for parent := name; ; parent = path.Dir(parent) {
		hash, err := s.findHash(ctx, parent)
		if err == nil {
			return hash, nil
		}
		if !matchesAnyError(err, []error{gozk.ErrNoNode, gozk.ErrNoAuth, errQuotaExceeded}) || parent == "/" {
			return 0, fmt.Errorf("make a znode on the path to %s: %w", name, err)
		}
	}
}

// findHash sends a transaction for each hash that creates a node for that id, and writes to it.
// The write always fails, so nothing changes. Its error tells whether the id is the session's.
func (s *session) findHash(ctx context.Context, parent string) (crypto.Hash, error) {
	name := path.Join(parent, uuid.NewString())
	for _, hash := range digestHashes() {
		results, err := runRequest(ctx, s, func(conn *gozk.Conn) ([]gozk.MultiResponse, error) {
			create := &gozk.CreateRequest{Path: name, Acl: digestACL(hash, s.digest)}
			return conn.Multi(create, &gozk.SetDataRequest{Path: name, Version: noVersion})
		})
		switch isCreated := len(results) > 0 && results[0].Error == nil; {
		case isCreated && errors.Is(err, gozk.ErrBadVersion):
			return hash, nil
		case !isCreated || !errors.Is(err, gozk.ErrNoAuth):
			return 0, err
		}
	}
	return 0, errUnknownHash
}
