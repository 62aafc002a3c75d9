package access

import "net/http"

// Certificates is the [Authenticator] for TLS client certificates. It relies on
// the TLS handshake to verify the chain, and ignores unverified certificates.
type Certificates struct{}

// Authenticate implements [Authenticator]. It collects the certificate's URIs
// (such as SPIFFE IDs), DNS names and common name, in this order. The first
// becomes the name of the identity, and the others its aliases. A certificate
// without any name counts as no credentials.
func (Certificates) Authenticate(r *http.Request) (*Identity, error) {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return nil, nil
	}
	leaf := r.TLS.VerifiedChains[0][0]

	// The handshake checked the expiry too, but a connection may stay open for
	// longer than its certificate is valid.
	if err := checkExpiry("certificate", leaf.NotAfter); err != nil {
		return nil, err
	}

	var names []string
	for _, uri := range leaf.URIs {
		names = append(names, uri.String())
	}
	names = append(names, leaf.DNSNames...)
	if leaf.Subject.CommonName != "" {
		names = append(names, leaf.Subject.CommonName)
	}
	if len(names) == 0 {
		return nil, nil
	}

	id := &Identity{Name: "certificate:" + names[0], Candidates: names, Expires: leaf.NotAfter}
	for _, name := range names[1:] {
		id.Aliases = append(id.Aliases, "certificate:"+name)
	}
	return id, nil
}
