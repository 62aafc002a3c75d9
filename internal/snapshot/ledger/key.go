package ledger

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
	"github.com/leadership-journal/journald/replay/seal"
)

// LoadKey reads the private key with which an instance signs checkpoints of the
// journal. If the file doesn't exist, LoadKey generates a key and stores it,
// readable only by the owner.
//
// LoadKey refuses a file that other users can read or write, since they could
// sign in the name of this instance. A key in a Secret of Kubernetes may have any mode.
func LoadKey(file, instance string) (*seal.Key, error) {
	key, err := readKey(file)
	if errors.Is(err, fs.ErrNotExist) {
		// If another process creates the file first, use its key.
		err = createKey(file, instance)
		if err == nil || errors.Is(err, fs.ErrExist) {
			key, err = readKey(file)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the signing key %s: %w", file, err)
	}
	return key, nil
}

const (
	maxKeyFileSize     = 4096
	groupAndOtherPerms = 0o077
)

// readKey parses a key file after checking its type, permissions and size.
func readKey(file string) (*seal.Key, error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, withoutPath(err)
	}
	switch mode := info.Mode(); {
	case !mode.IsRegular():
		return nil, errors.New("it is not a regular file; seal.key names another")
	case mode.Perm()&groupAndOtherPerms != 0 && runtime.GOOS != "windows" && !isFromSecret(file):
		// Windows has no such file permissions.
		return nil, fmt.Errorf("its mode is %#o, so that others may read or change it; "+
			"chmod 600 makes it private again (where a volume of Kubernetes has opened it "+
			"to its fsGroup: fsGroupChangePolicy: OnRootMismatch leaves it so). "+
			"Whoever has read it can sign: if that may be, remove it, and a new one is made",
			mode.Perm())
	case info.Size() > maxKeyFileSize:
		return nil, errors.New("it is too large for a key; seal.key names another file")
	}

	text, err := utf8text.ReadFile(file)
	if err != nil {
		return nil, withoutPath(err)
	}
	key, err := seal.ParseKey(string(text))
	if err != nil {
		return nil, fmt.Errorf("%w; restore it from a backup, "+
			"or move it aside and a new one is made, which auditors have to be told of",
			err)
	}
	return key, nil
}

// isFromSecret recognizes the link with which a kubelet presents a key of a Secret. Root owns
// that file, so journald can read it only through a wider mode, and no other pod sees it.
func isFromSecret(file string) bool {
	target, err := os.Readlink(file)
	return err == nil && target == filepath.Join("..data", filepath.Base(file))
}

// withoutPath removes the path from an error of package os, since LoadKey adds
// it to all errors.
func withoutPath(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}

// createKey writes a new key to a temporary file, and then links the file to
// its final name. So the key file is either complete or missing.
//
// A random text in the key's name makes the origin of its checkpoints unique.
// Instances at two sites may have the same name, and an instance gets a new key
// after its journal was restored: the old one may have signed records that the
// journal no longer has.
func createKey(file, instance string) error {
	key, err := seal.NewKey(rand.Reader, instance+"/"+strings.ToLower(rand.Text()[:8]))
	if err != nil {
		return err
	}

	dir := filepath.Dir(file)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("%w; set seal.key to another path", err)
	}
	f, err := os.CreateTemp(dir, ".seal-*") // mode 0600
	if err != nil {
		return fmt.Errorf("%w; set seal.key to another path", err)
	}
	defer func() { _ = os.Remove(f.Name()) }() // the link stays
	_, err = f.WriteString(key.Secret())
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}

	// Unlike Rename, Link does not overwrite a key that another process has
	// created in the meantime.
	err = os.Link(f.Name(), file)
	if err != nil && !errors.Is(err, fs.ErrExist) {
		err = os.Rename(f.Name(), file) // the file system does not support links
	}
	if err != nil {
		return err
	}
	return disk.SyncDir(dir)
}
