//go:build long || servers

package backup_test

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/leadership-journal/journald/internal/lib/blob"
)

var errStore = errors.New("the store has failed")

// fault takes the place of a request, which it may carry out by calling do.
type fault func(request string, do func()) error

// refusing fails the requests with a prefix, such as "put tails/".
func refusing(prefix string) fault { return failing(prefix, false) }

// failing is like refusing, but may carry them out first.
func failing(prefix string, isCarriedOut bool) fault {
	return func(request string, do func()) error {
		fails := strings.HasPrefix(request, prefix)
		if !fails || isCarriedOut {
			do()
		}
		if fails {
			return errStore
		}
		return nil
	}
}

// store is a [blob.Store] in memory.
type store struct {
	mu      sync.Mutex
	objects map[string][]byte
	fault   fault
}

func newStore() *store { return &store{objects: map[string][]byte{}} }

func (s *store) request(request string, do func()) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fault != nil {
		return s.fault(request, do)
	}
	do()
	return nil
}

func (*store) Create(context.Context) error { return nil }

func (s *store) Put(_ context.Context, name string, content []byte) error {
	return s.request("put "+name, func() { s.objects[name] = slices.Clone(content) })
}

func (s *store) Delete(_ context.Context, name string) error {
	return s.request("delete "+name, func() { delete(s.objects, name) })
}

func (s *store) Get(_ context.Context, name string, offset, length int64) (content []byte, _ error) {
	if err := s.request("get "+name, func() { content = s.objects[name] }); err != nil {
		return nil, err
	}
	if content == nil {
		return nil, fs.ErrNotExist
	}
	size := int64(len(content))
	return slices.Clone(content[min(offset, size):min(offset+length, size)]), nil
}

func (s *store) List(_ context.Context, folder string) (objects []blob.Object, err error) {
	err = s.request("list "+folder, func() {
		for name, content := range s.objects {
			if strings.HasPrefix(name, folder+"/") {
				objects = append(objects, blob.Object{Name: name, Size: int64(len(content))})
			}
		}
	})
	return objects, err
}

func (s *store) inject(f fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = f
}

// below returns the objects with a prefix.
func (s *store) below(prefix string) map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	objects := maps.Clone(s.objects)
	maps.DeleteFunc(objects, func(name string, _ []byte) bool { return !strings.HasPrefix(name, prefix) })
	return objects
}

func (s *store) clone() *store { return &store{objects: s.below("")} }

// lose removes the objects with a prefix, and returns them.
func (s *store) lose(prefix string) map[string][]byte {
	lost := s.below(prefix)
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.objects, func(name string, _ []byte) bool { return lost[name] != nil })
	return lost
}

// damage changes a bit in each object with a prefix, and returns the originals.
func (s *store) damage(prefix string) map[string][]byte {
	originals := s.below(prefix)
	for name, content := range originals {
		content = slices.Clone(content)
		content[len(content)-1] ^= 1
		s.putBack(map[string][]byte{name: content})
	}
	return originals
}

func (s *store) putBack(objects map[string][]byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(s.objects, objects)
}
