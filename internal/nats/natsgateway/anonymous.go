package natsgateway

import (
	"net/http"

	"github.com/leadership-journal/journald/internal/access"
)

const anonymous = "anonymous"

// ForEverybody returns the access control that puts clients without identities
// behind the gateway. All have the same name, and every right.
func ForEverybody() *access.Control {
	return &access.Control{
		Authenticators: []access.Authenticator{everybody{}},
		Rules:          access.Rules{{Role: "admin", To: []string{anonymous}}},
	}
}

func (g *Gateway) rules() access.Rules {
	if control := g.opts.Access(); control != nil {
		return control.Rules
	}
	return ForEverybody().Rules
}

type everybody struct{}

func (everybody) Authenticate(*http.Request) (*access.Identity, error) {
	return &access.Identity{Name: anonymous}, nil
}
