// Package blob stores named objects in a directory or in an S3-compatible store.
package blob

import (
	"context"
	"errors"
	"strings"
)

// ErrCold means that an object is in a storage class such as Glacier.
var ErrCold = errors.New("it is in cold storage, and has to be thawed before it can be read")

// Store has objects with names such as folder/name. It is safe for concurrent
// use, also by several processes. A read sees every write that has returned.
type Store interface {
	// Create makes the directory of a new store. Put never does, so that it writes
	// nothing below a mount point whose share is gone.
	Create(ctx context.Context) error

	// Put stores a whole object durably, or none of it. After an error it may be stored.
	Put(ctx context.Context, name string, content []byte) error

	// Get returns length bytes from an offset on, or fewer at the object's end. If
	// there is no such object, the error wraps [io/fs.ErrNotExist].
	Get(ctx context.Context, name string, offset, length int64) ([]byte, error)

	// List returns the objects in a folder, in any order.
	List(ctx context.Context, folder string) ([]Object, error)

	// Delete removes an object, if it exists.
	Delete(ctx context.Context, name string) error
}

// Object is an entry of a folder.
type Object struct {
	Name string // with the folder
	Size int64
}

// IsS3 reports whether a location is of the form s3://BUCKET/PREFIX.
func IsS3(location string) bool { return strings.HasPrefix(location, "s3://") }

// Open returns the store at a location: a directory, or s3://BUCKET/PREFIX. It
// sends no request.
func Open(location string, options S3Options) (Store, error) {
	if IsS3(location) {
		return openS3(location, options)
	}
	return Dir(location), nil
}
