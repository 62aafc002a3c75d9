package blob

import (
	"context"
	"errors"
	"io/fs"
)

// Overlay returns a store with the objects of both, which changes only upper. As in a
// locked bucket, an object of lower stays when it is deleted.
func Overlay(lower, upper Store) Store { return overlay{upper, lower} }

type overlay struct {
	Store
	lower Store
}

func (o overlay) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	content, err := o.Store.Get(ctx, name, offset, length)
	if errors.Is(err, fs.ErrNotExist) {
		return o.lower.Get(ctx, name, offset, length)
	}
	return content, err
}

func (o overlay) List(ctx context.Context, folder string) ([]Object, error) {
	lower, err := o.lower.List(ctx, folder)
	if err != nil {
		return nil, err
	}
	objects, err := o.Store.List(ctx, folder)
	isAbove := map[string]bool{}
	for _, object := range objects {
		isAbove[object.Name] = true
	}
	for _, object := range lower {
		if !isAbove[object.Name] {
			objects = append(objects, object)
		}
	}
	return objects, err
}
