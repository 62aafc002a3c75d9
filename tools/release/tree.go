package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// tree is a file system in memory, keyed by slash-separated paths. Directories
// need no entry; if one has an entry, its path ends with a slash.
//
// A release must be reproducible, but an archive of files on disk would depend
// on the build machine's clock, user and umask. A tree holds explicit modes and
// owners, and is archived in sorted order with a given date, so equal trees
// give equal bytes.
type tree map[string]file

type file struct {
	data  []byte
	mode  int64
	owner int // both the user ID and the group ID
}

func (t tree) names() []string { return slices.Sorted(maps.Keys(t)) }

func (t tree) add(name string, data []byte) { t[name] = file{data: data, mode: 0o644} }

// read copies the file or directory at source from disk into the tree, under
// name. It follows symbolic links to files, and skips Maven's "target"
// directories.
func (t tree) read(name, source string) error {
	return filepath.WalkDir(source, func(diskPath string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && entry.Name() == "target":
			return fs.SkipDir
		case entry.IsDir():
			return nil
		}
		data, err := os.ReadFile(diskPath)
		t.add(path.Join(name, filepath.ToSlash(diskPath[len(source):])), data)
		return err
	})
}

// replace replaces all matches of a regular expression in a file; ^ and $ match
// at each line. It fails if nothing matches, so that a change to the file can't
// silently disable the replacement.
func (t tree) replace(name, pattern, replacement string) error {
	re := regexp.MustCompile("(?m)" + pattern)
	if !re.Match(t[name].data) {
		return fmt.Errorf("%s does not match %s", name, pattern)
	}
	t.add(name, re.ReplaceAll(t[name].data, []byte(replacement)))
	return nil
}

func (t tree) write(dir string) error {
	for name, f := range t {
		target := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(target, f.data, fs.FileMode(f.mode)); err != nil {
			return err
		}
	}
	return nil
}

// checksums returns a list for sha256sum --check.
func (t tree) checksums() (list []byte) {
	for _, name := range t.names() {
		list = fmt.Appendf(list, "%x  %s\n", sha256.Sum256(t[name].data), name)
	}
	return list
}

func (t tree) tar(date time.Time) ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, name := range t.names() {
		f := t[name]
		header := &tar.Header{
			Name:    name,
			Size:    int64(len(f.data)),
			ModTime: date,
			Mode:    f.mode,
			Uid:     f.owner,
			Gid:     f.owner,
		}
		if strings.HasSuffix(name, "/") {
			header.Typeflag = tar.TypeDir
		}
		if err := w.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.data); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}

func (t tree) tarGzip(date time.Time) ([]byte, error) {
	data, err := t.tar(date)
	if err != nil {
		return nil, err
	}
	return compress(data)
}

func (t tree) zip(date time.Time) ([]byte, error) {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, name := range t.names() {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: date}
		header.SetMode(fs.FileMode(t[name].mode))
		entry, err := w.CreateHeader(header)
		if err != nil {
			return nil, err
		}
		if _, err := entry.Write(t[name].data); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}

func compress(data []byte) ([]byte, error) {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(data)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}
