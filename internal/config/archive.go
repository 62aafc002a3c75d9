package config

import (
	"cmp"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/leadership-journal/journald/policy"
)

// Archive configures the continuous backup. It is off without a location.
type Archive struct {
	// Location is a directory or s3://BUCKET/PREFIX, the same for all instances.
	Location string `json:"location"`

	// Interval is the time between two uploads of new records.
	Interval policy.Duration `json:"interval"`

	Endpoint    string `json:"endpoint"`    // URL of an S3-compatible store
	Region      string `json:"region"`      // of the bucket
	CA          string `json:"ca"`          // PEM file that verifies the store
	Credentials string `json:"credentials"` // file in the format of ~/.aws/credentials

	// KMSKey is the id of a key for SSE-KMS, if the bucket's policy demands one with each upload.
	KMSKey string `json:"kmsKey"`

	// CloudIdentity asks AWS's metadata or token service for credentials.
	CloudIdentity bool `json:"cloudIdentity"`
}

// IsOn reports whether there is an archive.
func (a *Archive) IsOn() bool { return a.Location != "" }

// Retention moves old records out of the live journal. It can't be switched off again.
type Retention struct {
	// Keep is the age up to which records stay in the live journal, at least 10m, or 0 for no retention.
	Keep policy.Duration `json:"keep"`

	// DelistAfter is the time after which retention drops ended candidates, components and groups from the view,
	// at least 1h, or 0 for never.
	DelistAfter policy.Duration `json:"forgetAfter"`
}

// IsOn reports whether retention is switched on.
func (r *Retention) IsOn() bool { return r.Keep != 0 }

func (c *checker) archive() {
	a, r := &c.e.Archive, &c.e.Retention
	interval := time.Duration(a.Interval)
	c.require("archive.interval", 100*time.Millisecond <= interval && interval <= 30*time.Second, "is not between 100ms and 30s")
	c.require("retention.keep", !r.IsOn() || time.Duration(r.Keep) >= 10*time.Minute, "is shorter than 10m; 0s means no retention")
	c.require("retention.forgetAfter", r.DelistAfter == 0 || time.Duration(r.DelistAfter) >= time.Hour, "is shorter than 1h; 0s means never")
	c.require("retention.keep", !r.IsOn() || a.IsOn(), "needs archive.location, where the older records go")

	if rest, isS3 := strings.CutPrefix(a.Location, "s3://"); isS3 {
		bucket, _, _ := strings.Cut(rest, "/")
		c.require("archive.location", bucket != "" && !strings.ContainsAny(rest, ":@?"),
			"is not s3://BUCKET/PREFIX; archive.endpoint names the server")
		c.require("archive.cloudIdentity", !a.CloudIdentity || a.Credentials == "", "is set, and so is archive.credentials: set only one")
		return
	}
	c.require("archive.location", !mistypedURL.MatchString(a.Location), "is neither a directory nor s3://BUCKET/PREFIX")
	c.require("archive.location", *a == Archive{Location: a.Location, Interval: a.Interval},
		"is not s3://BUCKET/PREFIX, and other keys of archive are for such a store")
	c.require("archive.location", !a.IsOn() || c.e.Data == "" || !isWithin(a.Location, c.e.Data),
		"is in the data directory, and would be lost with it")
}

// mistypedURL matches s3:/b, S3://b, s3//b and gs://b, but no drive of Windows.
var mistypedURL = regexp.MustCompile(`(?i)://|^\s*(s3[:;]|s3//|[a-z][a-z0-9.-]+:/)`)

func isWithin(path, dir string) bool {
	path, pathErr := filepath.Abs(path)
	dir, dirErr := filepath.Abs(dir)
	relative, err := filepath.Rel(dir, path)
	return cmp.Or(pathErr, dirErr, err) == nil && filepath.IsLocal(relative)
}
