package config_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/config"
)

func TestArchiveProblems(t *testing.T) {
	for text, want := range map[string]string{
		"retention: {forgetAfter: 1m}":                                       "shorter than 1h",
		"retention: {keep: 720h}":                                            "needs archive.location",
		"{archive: {location: a}, retention: {keep: 1m}}":                    "shorter than 10m",
		"archive: {location: a, interval: 2m}":                               "between 100ms and 30s",
		"archive: {location: data/archive}":                                  "in the data directory",
		`archive: {location: "https://s3.example.org/b"}`:                    "neither a directory",
		`archive: {location: "s3:/backups/b"}`:                               "neither a directory",
		`archive: {location: "S3//backups"}`:                                 "neither a directory",
		`archive: {location: "s3://host:9000/b"}`:                            "archive.endpoint names the server",
		"archive: {location: bucket, region: eu}":                            "for such a store",
		`archive: {location: "s3://b", credentials: f, cloudIdentity: true}`: "set only one",
	} {
		file := filepath.Join(t.TempDir(), "journald.yaml")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, err := config.Load(config.Sources{File: file})
		require.ErrorContains(t, err, want, text)
	}
}
