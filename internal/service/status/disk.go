package status

import (
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/disk"
)

const (
	mib = 1 << 20

	// A disk is low with less than a tenth free, within these bounds. A large one may be 99 % full and have room for years.
	// The lower bound is above the room at which a cluster refuses records.
	minLowRoom = 32 * mib
	maxLowRoom = 1024 * mib

	lowInodes = 1000

	// trendSteps is the number of steps in a row in which the room must fall, so that one large file is no trend.
	trendSteps = 4
)

// diskWatch judges the room on a disk, which other programs may share.
type diskWatch struct {
	usage  disk.Usage // zero until it is known
	isLow  bool
	trends []trend // the fastest first
}

func newDiskWatch() diskWatch {
	return diskWatch{trends: []trend{
		{step: 30 * time.Second, horizon: 30 * time.Minute},
		{step: 15 * time.Minute, horizon: 24 * time.Hour},
		{step: 24 * time.Hour, horizon: 7 * 24 * time.Hour},
	}}
}

func (w *diskWatch) add(usage disk.Usage, now time.Time) {
	low := min(max((usage.Used+usage.Available)/10, minLowRoom), maxLowRoom)
	if w.isLow {
		low += low / 4 // room that hovers at the limit is one finding, not many
	}
	w.usage, w.isLow = usage, usage.Available < low
	for i := range w.trends {
		w.trends[i].add(reading{now, float64(usage.Available)})
	}
}

// free returns the bytes that are available, or nil if they are not known.
func (w *diskWatch) free() *uint64 {
	if w.usage == (disk.Usage{}) {
		return nil
	}
	return new(w.usage.Available)
}

// fault returns what threatens the disk, as a clause that follows its free bytes, or "".
func (w *diskWatch) fault() string {
	for _, t := range w.trends {
		if t.fullIn > 0 {
			return "and is full in " + roughly(t.fullIn) + " at the present rate"
		}
	}
	switch {
	case w.isLow:
		return "and is nearly full"
	case w.usage.FreeInodes < min(w.usage.Inodes/10, lowInodes):
		return fmt.Sprintf("but inodes for only %d more files", w.usage.FreeInodes)
	}
	return ""
}

func roughly(d time.Duration) string {
	if d < 2*time.Hour {
		return fmt.Sprintf("about %d min", d/time.Minute+1)
	}
	return fmt.Sprintf("about %d hours", d/time.Hour)
}

// trend finds a fall of the free bytes that would fill the disk within a horizon.
type trend struct {
	step, horizon time.Duration

	readings []reading     // a step apart, the oldest first
	fullIn   time.Duration // 0 unless there is such a fall
}

type reading struct {
	at   time.Time
	free float64
}

// fallTo returns the bytes per second that were lost until a later reading.
func (r reading) fallTo(later reading) float64 {
	return (r.free - later.free) / later.at.Sub(r.at).Seconds()
}

func (t *trend) add(now reading) {
	if n := len(t.readings); n == 0 || now.at.Sub(t.readings[n-1].at) >= t.step {
		t.readings = append(t.readings[max(n-trendSteps, 0):], now)
	}
	if len(t.readings) <= trendSteps {
		return
	}

	// A warning begins by the slowest step, and lasts by the average, so an uneven fall is one finding.
	average := t.readings[0].fallTo(now)
	rate := average
	if t.fullIn == 0 {
		for i := range trendSteps {
			rate = min(rate, t.readings[i].fallTo(t.readings[i+1]))
		}
	}
	t.fullIn = 0
	if now.free < rate*t.horizon.Seconds() {
		t.fullIn = time.Duration(now.free / average * float64(time.Second))
	}
}

func (s *Sampler) sampleDisk(context.Context) {
	if s.opts.Disk != nil {
		usage, err := s.opts.Disk()
		s.noteUsage(&s.disk, usage, err)
	}
}

func (s *Sampler) sampleArchiveDisk(ctx context.Context) {
	usage, err := s.opts.ArchiveDisk(ctx)
	s.noteUsage(&s.archiveDisk, usage, err)
}

// noteUsage keeps the last judgment if the file system has failed, or tells no size.
func (s *Sampler) noteUsage(w *diskWatch, usage disk.Usage, err error) {
	if err != nil || usage.Used+usage.Available == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	w.add(usage, time.Now())
}

func (s *Sampler) diskFree() *uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.disk.free()
}

// reportDisk adds the disks that are filling up. The caller must hold s.mu.
func (s *Sampler) reportDisk(r *Report) {
	if fault := s.disk.fault(); fault != "" {
		r.Checks = append(r.Checks, api.Concern{Name: api.FindingDisk, Severity: api.Warning, Instance: s.opts.Instance, Detail: fmt.Sprintf(
			"the disk of %s has %d MiB free, %s; make room or enlarge it, since full disks stop failovers",
			s.opts.Instance, s.disk.usage.Available/mib, fault)})
	}
	if fault := s.archiveDisk.fault(); fault != "" {
		r.Checks = append(r.Checks, api.Concern{Name: api.FindingDisk, Severity: api.Warning, Subject: "archive", Detail: fmt.Sprintf(
			"the disk of the archive has %d MiB free, %s; make room or enlarge it, since a full one takes no backup",
			s.archiveDisk.usage.Available/mib, fault)})
	}
}
