package run

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// sidecarAnswer is the answer to GET /leader.
type sidecarAnswer struct {
	Leader bool   `json:"leader"`
	Epoch  uint64 `json:"epoch,omitzero"`
}

// startSidecar answers "do I lead?" until stop is called.
func (o *runCommand) startSidecar(ctx context.Context, leader func(context.Context) (string, error)) (stop func(), err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", o.listen)
	if err != nil {
		return nil, fmt.Errorf("--listen: %w", err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /leader", func(w http.ResponseWriter, _ *http.Request) {
		if answer := o.leadsNow(); answer.Leader {
			answerJSON(w, http.StatusOK, answer)
		} else {
			answerJSON(w, http.StatusServiceUnavailable, answer)
		}
	})
	// Clients of the retired leader-elector compare this name with that of their host.
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) {
		name := o.name
		if !o.leadsNow().Leader {
			other, err := leader(r.Context())
			if name = other; err != nil || other == o.name {
				name = "" // only its own lease may say that this one leads
			}
		}
		answerJSON(w, http.StatusOK, map[string]string{"name": strings.TrimPrefix(name, o.component+"@")})
	})

	server := &http.Server{Handler: mux, ReadTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}
	var serving sync.WaitGroup
	serving.Go(func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			o.end(cli.UnreachableError(fmt.Errorf("--listen: %w", err)))
		}
	})
	return func() {
		_ = server.Close() // the process is about to end
		serving.Wait()
	}, nil
}

// leadsNow reads the clock, so it is right even just after a freeze.
func (o *runCommand) leadsNow() sidecarAnswer {
	if h := o.holding.Load(); h != nil {
		if left, whole := h.lease(); left > whole/3 {
			return sidecarAnswer{Leader: true, Epoch: h.epoch}
		}
	}
	return sidecarAnswer{}
}

func answerJSON(w http.ResponseWriter, status int, answer any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	if json.MarshalWrite(w, answer) == nil { // else the client has gone
		fmt.Fprintln(w)
	}
}
