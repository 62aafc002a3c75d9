package access

import "net/http"

// Certificates identifies clients by their certificates, which the TLS
// connection has verified already.
type Certificates struct{}

// Authenticate implements [Authenticator]. The identity has the names of the
// certificate: URIs (SPIFFE), host names and the common name, in this order.
func (Certificates) Authenticate(r *http.Request) (*Identity, error) {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return nil, nil
	}
	leaf := r.TLS.VerifiedChains[0][0]
	// A connection may outlast its certificate.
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
