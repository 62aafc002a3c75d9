// Package source opens a whole journal for reading, wherever it is: on a server,
// in an exported file, or in an archive.
//
// All three begin with the first record, also under retention, because a server
// fetches the records before its cut from the archive. An archive lacks the
// records since the last upload.
package source

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
	"github.com/leadership-journal/journald/internal/lib/tokenfile"
	"github.com/leadership-journal/journald/replay/export"
)

// Options are the credentials for a server with TLS or identities. The identity
// needs the role auditor for all groups.
type Options struct {
	// TokenFile is the path of a file with a bearer token. If empty, the pod's
	// token for journald is used, if there is one.
	TokenFile string

	CA               string // PEM file with trusted CAs, also for S3; defaults to the system's
	Certificate, Key string // PEM files with the client's certificate and its key
}

// Open returns the journal at a location as a replay.Source:
//
//	https://journald:8086   a server, also with http://
//	journal.jsonl           an exported file, also with gzip
//	/var/backups/journald   an archive in a directory
//	s3://backups/journald   an archive in a bucket, by the AWS_ variables
//
// Open sends no request, and there is nothing to close. Each read opens the
// location again, checks the hashes of the records, and ends with the record
// that was the newest at its start. Only its context limits its time.
func Open(location string, o Options) (*export.Reader, error) {
	if segment.IsLocation(location) {
		return export.NewReader(location, func(ctx context.Context) (io.ReadCloser, error) {
			return segment.OpenExport(ctx, location, blob.S3Options{CA: o.CA, Environment: os.Getenv})
		}), nil
	}
	if strings.Contains(location, "://") {
		return openServer(location, o)
	}
	if _, err := os.Stat(location); err != nil {
		return nil, fmt.Errorf("open the journal: %w; name an export, an archive, or a URL such as http://127.0.0.1:8086", err)
	}
	return export.NewReader(location, func(context.Context) (io.ReadCloser, error) { return os.Open(location) }), nil
}

func openServer(location string, o Options) (*export.Reader, error) {
	u, err := url.Parse(location)
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") || strings.ContainsAny(location, "@?#,") {
		return nil, fmt.Errorf("%s is not the URL of one journald's HTTP API, such as http://127.0.0.1:8086", redact.Servers(location))
	}
	files := tlsfile.Files{CA: o.CA, Certificate: o.Certificate, Key: o.Key}
	if u.Scheme == "http" && files != (tlsfile.Files{}) {
		return nil, fmt.Errorf("%s is not encrypted, and a CA or certificate is for TLS: use https://, or leave them out", u)
	}
	config, err := files.Load()
	if err != nil {
		return nil, fmt.Errorf("load the TLS files for %s: %w", u, err)
	}

	base := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	s := &server{
		url:    u,
		client: &http.Client{Transport: tlsfile.NewTransport(base, config)},
		token:  cmp.Or(tokenfile.File(o.TokenFile), tokenfile.Default()),
	}
	return export.NewReader("the export of "+location, s.openExport), nil
}

type server struct {
	url    *url.URL
	client *http.Client
	token  tokenfile.File
}

func (s *server) openExport(ctx context.Context) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url.JoinPath("v1/export").String(), nil)
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", s.url, err)
	}
	if err := s.token.AddTo(request); err != nil {
		return nil, err
	}
	response, err := s.client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("reach journald: %w; check the URL, and for TLS the CA and the certificate", err)
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		return nil, s.refusal(response)
	}
	return &api.ExportBody{ReadCloser: response.Body, Interrupted: interrupted}, nil
}

func (s *server) refusal(response *http.Response) error {
	p, err := api.ReadProblem(response)
	if err != nil {
		return fmt.Errorf("%w; check the URL %s", err, s.url)
	}
	return fmt.Errorf("%s answered %s: %s", s.url, response.Status, p.Detail)
}

func interrupted(cause string) error {
	return fmt.Errorf("the server interrupted it (%s); read again, and see the server's log if that fails too", cause)
}
