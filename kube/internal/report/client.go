package report

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

const (
	tokenInPod     = "/var/run/secrets/leader-journald/token"
	requestTimeout = 5 * time.Second
	streamTimeout  = 10 * time.Second // two of the server's comments
	maxAnswer      = 1 << 20
)

// client sends each request once, and turns to the next server after a failure.
type client struct {
	http      http.Client
	servers   []string
	turn      atomic.Uint64
	tokenFile string
}

func newClient(getenv func(string) string) (*client, error) {
	c := &client{tokenFile: getenv("JOURNALD_TOKEN_FILE")}
	if _, err := os.Stat(tokenInPod); err == nil {
		c.tokenFile = cmp.Or(c.tokenFile, tokenInPod)
	}
	for _, server := range strings.Split(getenv("JOURNALD_SERVER"), ",") {
		u, err := url.Parse(strings.TrimSpace(server))
		if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
			return nil, errors.New("JOURNALD_SERVER must have URLs that begin with http:// or https://, separated by commas")
		}
		c.servers = append(c.servers, strings.TrimSuffix(u.String(), "/"))
	}

	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if file := getenv("JOURNALD_CA_FILE"); file != "" {
		pem, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("read JOURNALD_CA_FILE: %w", err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("JOURNALD_CA_FILE: %s has no certificate", file)
		}
	}
	if file := getenv("JOURNALD_CERT_FILE"); file != "" {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(file, getenv("JOURNALD_KEY_FILE"))
			return &pair, err
		}
	}
	c.http.Transport = &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, TLSHandshakeTimeout: requestTimeout}
	c.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return c, nil
}

// problem is a server's refusal.
type problem struct {
	status int
	Detail string `json:"detail"`
	Found  struct {
		Incarnation string `json:"incarnation"`
		Revision    uint64 `json:"revision"`
	} `json:"found"` // the key, after a conflict of heartbeats
}

func (p *problem) Error() string { return fmt.Sprintf("journald answers %d: %s", p.status, p.Detail) }

func (c *client) open(ctx context.Context, method, path string, body []byte) (io.ReadCloser, error) {
	turn := c.turn.Load()
	request, err := http.NewRequestWithContext(ctx, method, c.servers[turn%uint64(len(c.servers))]+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	if c.tokenFile != "" { // Kubernetes replaces the file
		token, err := os.ReadFile(c.tokenFile)
		if err != nil {
			return nil, fmt.Errorf("read the token: %w", err)
		}
		request.Header.Set("Authorization", "Bearer "+string(bytes.TrimSpace(token)))
	}

	response, err := c.http.Do(request)
	if !errors.Is(err, context.Canceled) && (err != nil || response.StatusCode >= http.StatusInternalServerError) {
		c.turn.CompareAndSwap(turn, turn+1)
		c.http.CloseIdleConnections() // behind one address, a new connection may reach another server
	}
	if err != nil {
		return nil, err
	}
	if response.StatusCode < http.StatusMultipleChoices {
		return response.Body, nil
	}
	defer response.Body.Close()
	refusal := &problem{status: response.StatusCode}
	if json.NewDecoder(io.LimitReader(response.Body, maxAnswer)).Decode(refusal) != nil {
		refusal.Detail = http.StatusText(response.StatusCode)
	}
	return nil, refusal
}

func (c *client) call(ctx context.Context, method, path string, question, answer any) (err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var text []byte
	if question != nil {
		if text, err = json.Marshal(question); err != nil {
			return err
		}
	}
	body, err := c.open(ctx, method, path, text)
	if err != nil {
		return err
	}
	defer body.Close()
	if text, err = io.ReadAll(io.LimitReader(body, maxAnswer)); err != nil {
		return err
	}
	return json.Unmarshal(text, answer)
}

// stream passes on standings, until the server ends the stream or falls silent.
func (c *client) stream(ctx context.Context, path string, standings chan<- *standing) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(streamTimeout, cancel)
	defer silence.Stop()
	body, err := c.open(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer body.Close()

	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxAnswer)
	for lines.Scan() {
		silence.Reset(streamTimeout)
		if data, ok := bytes.CutPrefix(lines.Bytes(), []byte("data:")); ok {
			s := &standing{}
			if err := json.Unmarshal(data, s); err != nil {
				return err
			}
			select {
			case standings <- s:
			case <-ctx.Done():
			}
		}
	}
	return lines.Err()
}
