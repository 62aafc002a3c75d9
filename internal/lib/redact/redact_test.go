package redact_test

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

func TestURLs(t *testing.T) {
	for text, want := range map[string]string{
		"connect to nats://bob:secret@a:4222: refused":       "connect to nats://***@a:4222: refused",
		"nats://secret@a,bob:secret@b,c":                     "nats://***@a,***@b,c",
		"nats://bob:sec/ret@a":                               "nats://***@a",
		"nats://bob:sec,ret@a":                               "nats://***,***@a",
		"http://a/x?y=z":                                     "http://a/x?y=z",
		"http://bob:sec/ret@a/x":                             "http://***@a/x",
		"http://a:80/ada@b and https://[::1]/ada@b":          "http://a:80/ada@b and https://[::1]/ada@b",
		"pekko.tcp://flink@a:6123/user":                      "pekko.tcp://flink@a:6123/user",
		"redis://bob:secret@a, nothing to hide in a:b@c":     "redis://***@a, nothing to hide in a:b@c",
		`level=WARN error="parse \"nats://bob:secret@a:x\""`: `level=WARN error="parse \"nats://***@a:x\""`,
	} {
		require.Equal(t, want, redact.URLs(text))
		require.Equal(t, want, redact.URLs(want), "a second call changes nothing")
		var written strings.Builder
		n, err := redact.Writer{W: &written}.Write([]byte(text))
		require.NoError(t, err)
		require.Equal(t, len(text), n)
		require.Equal(t, want, written.String())
	}
}

func TestServers(t *testing.T) {
	require.Equal(t, "***@a:4222,b:4222,nats://***@c", redact.Servers(`bob:secret@a:4222,b:4222,nats://bob:"sec ret@c`))
}

func TestCredentialsWithCommas(t *testing.T) {
	for list, want := range map[string]string{
		"nats://bob:123,x@host":         "nats://***,***@host",
		"nats://bob:,x@host":            "nats://***,***@host",
		"bob:a,middle,c@host,b:4222":    "***,***,***@host,b:4222",
		"nats://to,ken@host":            "nats://***,***@host",
		"nats://a:1,b,nats://bob:1,x@c": "nats://a:1,b,nats://***,***@c",
	} {
		require.Equal(t, want, redact.Servers(list))
		require.Equal(t, want, redact.Servers(want), "a second call changes nothing")
	}
	require.Equal(t, "http://a/x?to=***", redact.Secrets("http://a/x?to=b,c@d"))
	require.NotContains(t, redact.Secrets("postgres://a/db?sig=b,c@secret"), "secret")
}

func TestSecrets(t *testing.T) {
	for text, want := range map[string]string{
		"db: password=secret host=a":                        "db: password=*** host=a",
		`{"apiKey": "secret secret", "port": 1}`:            `{"apiKey": ***, "port": 1}`,
		"DB_PASSWORD='secret secret' x":                     "DB_PASSWORD=*** x",
		"psql --password secret -h a":                       "psql --password *** -h a",
		"Authorization: Bearer secret.secret":               "Authorization: Bearer ***",
		`Get "http://bob:***@a/x?token=secret&secret": EOF`: `Get "http://***@a/x?token=***&***": EOF`,
		"http://a/x?token=secret,secret,https://b/y":        "http://a/x?token=***,https://b/y",
		`Get "http://a/?token=secret": EOF`:                 `Get "http://a/?token=***": EOF`,
		"bob:secret@tcp(a:3306)/db":                         "***@tcp(a:3306)/db",
		"GET http://a/?token=secret failed":                 "GET http://a/?token=*** failed",
		"/var/druid has 3.0 % of its space free":            "/var/druid has 3.0 % of its space free",
		"dial tcp 10.0.0.1:80: connect: refused":            "dial tcp 10.0.0.1:80: connect: refused",
		"pekko.tcp://flink@a:6123/user does not respond":    "pekko.tcp://flink@a:6123/user does not respond",
	} {
		require.Equal(t, want, redact.Secrets(text))
	}
}

func TestError(t *testing.T) {
	require.NoError(t, redact.Error(nil))
	err := redact.Error(errors.Join(errors.New("nats://bob:secret@a"), fs.ErrNotExist))
	require.EqualError(t, err, "nats://***@a\nfile does not exist")
	require.ErrorIs(t, err, fs.ErrNotExist)
}
