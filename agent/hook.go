package agent

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/lib/network"
	"github.com/leadership-journal/journald/internal/lib/program"
	"github.com/leadership-journal/journald/internal/lib/redact"
)

// Notice tells the process behind an agent about a change of its leadership. It
// is the argument of every hook.
//
// An HTTP hook receives it as a JSON body. A program reads the same JSON from
// its standard input, and also finds each field in an environment variable:
// JOURNALD_HOOK, JOURNALD_GROUP and so on.
type Notice struct {
	Hook      string `json:"hook"` // name of the hook: onYield, onFit, onGranted or onRevoked
	Group     string `json:"group"`
	Candidate string `json:"candidate"`
	Component string `json:"component"`
	Session   string `json:"session,omitzero"` // id of the term, if the notice concerns one
	Epoch     uint64 `json:"epoch,omitzero"`   // fencing token of that term
	Reason    string `json:"reason,omitzero"`  // why the process must yield or stop
	To        string `json:"to,omitzero"`      // the next leader after a yield, if known
}

func (n *Notice) environment() []string {
	return []string{
		"JOURNALD_HOOK=" + n.Hook,
		"JOURNALD_GROUP=" + n.Group,
		"JOURNALD_CANDIDATE=" + n.Candidate,
		"JOURNALD_COMPONENT=" + n.Component,
		"JOURNALD_SESSION=" + n.Session,
		"JOURNALD_EPOCH=" + strconv.FormatUint(n.Epoch, 10),
		"JOURNALD_REASON=" + n.Reason,
		"JOURNALD_TO=" + n.To,
	}
}

// Do sends the request or runs the program, once. It can be used as a [Hook].
// It returns after its timeout at the latest.
func (a Action) Do(ctx context.Context, n Notice) error {
	const omitOutput = false
	return a.do(ctx, n, omitOutput)
}

// do does the work of Do. If omitOutput is set, errors contain no output of the
// program or the server. That output may hold secrets, and the errors of hooks
// end up in the log and the journal.
func (a *Action) do(ctx context.Context, n Notice, omitOutput bool) error {
	timeout := cmp.Or(a.Timeout, defaultHookTimeout)
	errTimeout := fmt.Errorf("it was not done within %s", timeout)
	ctx, cancel := context.WithTimeoutCause(ctx, time.Duration(timeout), errTimeout)
	defer cancel()

	payload, err := json.Marshal(&n)
	if err != nil {
		return fmt.Errorf("hook %s: %w", n.Hook, err)
	}
	if a.HTTP.URL != "" {
		err = a.HTTP.send(ctx, payload, omitOutput)
	} else {
		err = program.Program{
			Command:    a.Command,
			Env:        n.environment(),
			Input:      payload,
			OmitOutput: omitOutput,
		}.Run(ctx)
	}

	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("hook %s: %w: %w", n.Hook, context.Cause(ctx), err)
	}
	return fmt.Errorf("hook %s: %w", n.Hook, err)
}

// maxResponse is the number of bytes of a response that are read for the error
// text.
const maxResponse = 4 << 10

// send sends the request. Any status other than 2xx is an error. Redirects are
// not followed, and count as errors too. It uses no proxy.
func (r *Request) send(ctx context.Context, body []byte, omitOutput bool) error {
	method := cmp.Or(r.Method, http.MethodPost)
	request, err := http.NewRequestWithContext(ctx, method, r.URL, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")

	client := &http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true, DialContext: network.Via(new(net.Dialer)).DialContext},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if err != nil {
		return redact.Request(err)
	}
	defer response.Body.Close()

	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return fmt.Errorf("read the answer of %s: %w", redact.Secrets(r.URL), err)
	}
	if response.StatusCode/100 != 2 {
		answer := redact.Secrets(r.URL) + " answers " + response.Status
		if omitOutput {
			return errors.New(answer)
		}
		line, _, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
		return errors.New(answer + ": " + redact.Secrets(line))
	}
	return nil
}
