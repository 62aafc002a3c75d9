package server

import (
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service"
)

// Limits of the bodies of events and orders, in bytes.
const (
	maxBodyBytes   = 16 << 20
	maxUploadBytes = 64 << 20 // all bodies in progress

	// smallBodyBytes is about the memory of a connection. A body up to this size
	// takes nothing from the quota, so no upload can keep a confirm out.
	smallBodyBytes = 16 << 10

	// leastBodyLimit is the body that a sender with any limit of bytes may send.
	leastBodyLimit = 1 << 20
)

// withUploadLimits makes a route admit a body before its handler reads it. The
// body counts as in progress until the answer, since its events stay in memory.
func (s *Server) withUploadLimits(rt route) route {
	if rt.method != http.MethodPost || rt.right.verb == "" {
		return rt
	}
	handle := rt.handle
	rt.handle = func(w http.ResponseWriter, r *http.Request) error {
		u := upload{server: s, request: r, sender: access.FromContext(r.Context())}
		if control := s.opts.Access(); control != nil && u.sender != nil {
			if err := checkMayUpload(control.Rules, u.sender, r); err != nil {
				return err
			}
			u.bytesPerSecond = int(control.Limits.For(u.sender).Bytes)
		}
		if r.ContentLength < 0 {
			body := &chunkedBody{ReadCloser: r.Body, upload: u}
			defer body.release()
			r = r.WithContext(r.Context()) // the server inspects the body of its own request
			r.Body = body
			return handle(w, r)
		}

		release, err := u.reserve(r.ContentLength, r.ContentLength)
		if err != nil {
			return err
		}
		defer release()
		if err := s.service.ChargeBytes(u.sender, int(r.ContentLength)); err != nil {
			return err
		}
		return handle(w, r)
	}
	return rt
}

// checkMayUpload refuses a sender whose rules allow no event at all. The rights
// for each event are known only from the body. A small one from a reader is
// read all the same, so that its order is recorded as refused.
func checkMayUpload(rules access.Rules, id *access.Identity, r *http.Request) error {
	isSmall := 0 <= r.ContentLength && r.ContentLength <= smallBodyBytes
	if isSmall && rules.AllowAnywhere(id, access.Read) {
		return nil
	}
	return service.CheckMaySend(rules, id)
}

// upload is the body of a request, with the limits of its sender.
type upload struct {
	server         *Server
	request        *http.Request
	sender         *access.Identity // nil without identities
	bytesPerSecond int              // 0: no limit
}

// reserve takes more bytes from the quota, for a body that then has total bytes.
//
// It does not wait. On HTTP/2 a waiting body would fill the window of its
// connection, and so block the upload that it waits for.
func (u *upload) reserve(more, total int64) (release func(), err error) {
	limit, cause := int64(maxBodyBytes), ""
	if 0 < u.bytesPerSecond && u.bytesPerSecond < maxBodyBytes {
		limit, cause = int64(max(u.bytesPerSecond, leastBodyLimit)), ", the limit of "+u.sender.Name+" (auth.limits)"
	}
	switch {
	case total > limit:
		return nil, api.NewError(http.StatusRequestEntityTooLarge, "too-large", fmt.Sprintf(
			"the body has more than %s%s; nothing was stored; send it in parts", formatSize(limit), cause))
	case total <= smallBodyBytes:
		return func() {}, nil
	}
	return u.server.uploads.Take(u.request.Context(), int(more))
}

func formatSize(bytes int64) string {
	if bytes%(1<<20) == 0 {
		return fmt.Sprintf("%d MiB", bytes>>20)
	}
	return fmt.Sprintf("%d bytes", bytes)
}

// chunkedBody is a body of unknown length. It is admitted while it is read.
type chunkedBody struct {
	io.ReadCloser
	upload
	size, reserved int64
	releases       []func()
}

func (b *chunkedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.size += int64(n)
	if b.size > b.reserved+smallBodyBytes || (errors.Is(err, io.EOF) && b.size > b.reserved) {
		release, refusal := b.reserve(b.size-b.reserved, b.size)
		if refusal != nil {
			return 0, refusal
		}
		b.reserved, b.releases = b.size, append(b.releases, release)
	}
	if errors.Is(err, io.EOF) {
		if refusal := b.server.service.ChargeBytes(b.sender, int(b.size)); refusal != nil {
			return 0, refusal
		}
	}
	return n, err
}

func (b *chunkedBody) release() {
	for _, release := range b.releases {
		release()
	}
}

// readBody reads a body that withUploadLimits has admitted. If the length is
// known, it allocates the buffer only once.
func readBody(r *http.Request) (body []byte, err error) {
	if r.ContentLength < 0 {
		body, err = io.ReadAll(r.Body)
	} else {
		body = make([]byte, r.ContentLength)
		_, err = io.ReadFull(r.Body, body)
	}
	if err != nil {
		return nil, incompleteBody(err)
	}
	return body, nil
}

// incompleteBody converts a read error into a 400, unless it is a refusal.
func incompleteBody(err error) error {
	if _, ok := errors.AsType[*api.Error](err); ok {
		return err
	}
	problem := api.NewError(http.StatusBadRequest, "unread", "the body ended early; nothing was stored")
	problem.Cause = err
	return problem
}
