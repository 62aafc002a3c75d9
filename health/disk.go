package health

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/leadership-journal/journald/internal/lib/disk"
)

// Disk detects storage on which a process can no longer work, because it is
// full, read-only or hung. Each directory must exist, have enough free space
// and inodes, and accept a write. The write is needed because a frozen or
// read-only file system still reports its free space.
type Disk struct {
	Paths []string // directories; at least one

	// FreePercent is the minimum free space in percent, of the space that
	// users other than root can use. The command df shows the same number.
	// It must be at least 0 and less than 100.
	FreePercent float64

	// FreeInodesPercent is the minimum share of free inodes, in percent. A
	// file system without a limit has 100 % free inodes.
	FreeInodesPercent float64

	// SkipWrite disables the write test. The test writes a file of 4 KiB to
	// the device, reads it back, and deletes it. It also deletes old files
	// of tests that did not finish.
	SkipWrite bool
}

// Probe returns a probe that checks every directory and reports all of their
// problems together. It returns an error if the settings are invalid.
func (d Disk) Probe() (Probe, error) {
	errs := []error{
		errorUnless(len(d.Paths) > 0, "there are no paths to look at"),
		validatePercent("free space", d.FreePercent),
		validatePercent("free inodes", d.FreeInodesPercent),
	}
	for _, path := range d.Paths {
		errs = append(errs, errorUnless(path != "", "a path is empty"))
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}

	dirs := make([]*directory, len(d.Paths))
	for i, path := range d.Paths {
		// An earlier process may have been killed during a write test.
		dirs[i] = &directory{Disk: d, path: path, hasLeftovers: true}
	}
	return func(ctx context.Context) error {
		var errs []error
		for _, dir := range dirs {
			errs = append(errs, dir.check(ctx))
		}
		return errors.Join(errs...)
	}, nil
}

func validatePercent(setting string, percent float64) error {
	return errorUnless(0 <= percent && percent < 100,
		"%s of at least %v percent is not between 0 and less than 100", setting, percent)
}

// directory is one path of a [Disk], with the state that is kept between runs.
// It needs no lock, because calls of a probe never overlap.
type directory struct {
	Disk
	path         string
	hasLeftovers bool // earlier write tests may have left files in the directory
}

func (d *directory) check(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("%s was not looked at: %w", d.path, context.Cause(ctx))
	}

	switch info, err := os.Stat(d.path); {
	case errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("%s does not exist", d.path)
	case err != nil:
		return fmt.Errorf("look at the directory: %w", err)
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", d.path)
	}

	errs := []error{d.checkSpace()}
	if !d.SkipWrite {
		errs = append(errs, d.probeWrite(ctx))
	}
	return errors.Join(errs...)
}

func (d *directory) checkSpace() error {
	if d.FreePercent == 0 && d.FreeInodesPercent == 0 {
		return nil
	}

	usage, err := disk.Stat(d.path)
	if errors.Is(err, errors.ErrUnsupported) {
		return fmt.Errorf("%w; set both percentages to 0", err)
	}
	if err != nil {
		return err
	}

	space := percentOf(usage.Available, usage.Used+usage.Available)
	inodes := percentOf(usage.FreeInodes, usage.Inodes)
	return errors.Join(
		errorUnless(space >= d.FreePercent,
			"%s has %.1f %% of its space free, less than %v %%", d.path, space, d.FreePercent),
		errorUnless(inodes >= d.FreeInodesPercent,
			"%s has %.1f %% of its inodes free, less than %v %%",
			d.path, inodes, d.FreeInodesPercent),
	)
}

// percentOf returns a part of a total in percent. A total of 0 means that the
// file system has no limit, so 100 % are free.
func percentOf(part, total uint64) float64 {
	if total == 0 {
		return 100
	}
	return 100 * float64(part) / float64(total)
}
