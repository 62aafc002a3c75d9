package errtext

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"regexp"
	"strings"
)

var mayBeAddress = regexp.MustCompile(`\w[.:/@]+\w`)

// WithoutAddress returns the cause of a failed request, for a text that anybody may read, such as that of /readyz.
func WithoutAddress(err error) string {
	if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound {
		return "its name is not known"
	}
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return "its certificate is for another name"
	}
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		err = invalid.Err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return "it has not answered in time"
	}
	text, _, _ := strings.Cut(err.Error(), "\n")
	parts := strings.Split(text, ": ")
	if cause := parts[len(parts)-1]; !mayBeAddress.MatchString(cause) || cause == "i/o timeout" {
		return cause
	}
	return "see the log"
}
