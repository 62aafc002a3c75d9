package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/access/refusals"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/findings"
	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/view"
)

// noteFailedHandshake is the [http.Server.ConnState] that notices a refused or refusing TLS client.
func (s *Server) noteFailedHandshake(ctx context.Context, conn net.Conn, state http.ConnState) {
	encrypted, isTLS := conn.(*tls.Conn)
	if !isTLS || state != http.StateClosed {
		return
	}
	err := encrypted.HandshakeContext(ctx) // repeats the outcome of the first one
	request := &refusals.Request{Cause: refusals.Handshake, MayBeReport: true}
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && len(invalid.UnverifiedCertificates) > 0 {
		request.Credentials, request.Detail = access.FingerprintOfCertificate(invalid.UnverifiedCertificates[0]), invalid.Err.Error()
	} else if !isDisagreement(err) {
		return
	}
	s.opts.Refusals.Refused(request)
}

// isDisagreement reports whether a client has refused journald's certificate, or speaks no TLS. A probe only hangs up.
func isDisagreement(err error) bool {
	_, isPlain := errors.AsType[tls.RecordHeaderError](err)
	alert, isOfNetwork := errors.AsType[*net.OpError](err)
	return isPlain || (isOfNetwork && alert.Op == "remote error")
}

// addRefusals adds a finding for each client in the scope that keeps being refused.
func (s *Server) addRefusals(list *findings.List, scope groupsScope) {
	for _, r := range s.service.LastingRefusals(scope.part) {
		if cmp.Or(scope.group, r.Group) == r.Group && cmp.Or(scope.component, r.Component) == r.Component {
			list.Findings = append(list.Findings, findings.Finding{
				Severity: api.Warning, Name: findings.Refused, Group: r.Group, Component: r.Component, Says: r.String(), Since: r.First,
			})
		}
	}
}

// refusalsOf returns the recent refusals that concern the component of a request. The past has none.
func (s *Server) refusalsOf(reader *history.Moment, r *http.Request) (told []string) {
	if reader.AsOf.IsZero() {
		reader.Read(func(v *view.View, _ time.Time, _ view.Liveness) {
			told = s.service.RefusalsOf(service.PartOf(r.Context()), v, r.PathValue("group"), r.PathValue("component"))
		})
	}
	return told
}

// withRefusals adds to the error for an unknown component the refusals that may have kept it from existing.
func withRefusals(err error, told []string) error {
	if p, ok := errors.AsType[*api.Error](err); ok && p.UnknownName != nil && len(told) > 0 {
		p.UnknownName.Refusals = told
		p.Detail += "; " + strings.Join(told, "; ")
	}
	return err
}
