package errtext_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/errtext"
)

func TestWithoutAddress(t *testing.T) {
	for want, err := range map[string]error{
		"connection refused":                      errors.New("dial tcp 10.0.0.1:2379: connect: connection refused"),
		"i/o timeout":                             errors.New("dial tcp 10.0.0.1:2379: i/o timeout"),
		"its name is not known":                   &net.DNSError{Name: "etcd.internal", Err: "no such host", IsNotFound: true},
		"its certificate is for another name":     &tls.CertificateVerificationError{Err: x509.HostnameError{Host: "etcd.internal"}},
		"certificate signed by unknown authority": &tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}},
		"it has not answered in time":             context.DeadlineExceeded,
		"see the log":                             errors.New("connect: no answer from etcd.internal"),
	} {
		require.Equal(t, want, errtext.WithoutAddress(fmt.Errorf("get https://etcd.internal/v3: %w", err)))
	}
}
