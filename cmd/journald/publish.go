package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// waitStored is the value of --wait that returns as soon as the events are on
// disk, before their verdicts are known.
const waitStored = "stored"

// publishCommand implements `journald publish`, which appends events to the
// journal: one from the arguments, or many from a file.
//
// A stored event does not necessarily take effect. For example, it may refer to
// a term that has already ended. The server reports this as the event's
// verdict, which determines the exit code.
type publishCommand struct {
	publisher
	file string
}

// publisher submits events, and prints their verdicts.
type publisher struct {
	*remote
	wait   string
	id     string
	source string
	format string
}

func newPublish(r *remote) *cobra.Command {
	p := &publishCommand{publisher: publisher{remote: r}}
	c := &cobra.Command{
		Use:                   "publish KIND GROUP[/COMPONENT] key=value ... | publish -f FILE",
		DisableFlagsInUseLine: true,
		Short:                 "Store events in the journal",
		Long: "Store events in the journal and print their sequences. The command returns when\n" +
			"their verdicts are known. " +
			"The exit code is 5 if an event came too late, is pending or names an unknown session, and 1 if\n" +
			"it is rejected: it is stored, and had no effect. The first such event decides.\n\n" +
			"key=value sets a field of the event: " +
			"a number, true or false, a list (a,b,c) or text, as its type requires.\n" +
			"key.sub=value sets a field of an object, and key:=JSON any value. " +
			"With --file each line is an event: a\n" +
			"CloudEvent, or the short form {\"kind\": ..., \"group\": ..., ...}. " +
			"The file may also be a JSON array.\n\n" +
			"Give a grant the revision of its lock, and in follows the previous session if\n" +
			"you know it. By these journald tells a late grant from a new one.\n\n" +
			"KIND is one of " + strings.Join(journal.PublicKinds(), ", ") +
			". The error for an unknown field lists the\n" +
			"fields of the kind.\n" +
			"Targets with the layout flink show only sessions that are UUIDs.",
		Example: "  journald publish grant demo/web candidate=web-1 session=S1 \\\n" +
			"      lock.kind=lease lock.revision=7 follows=S0\n" +
			"  journald publish confirm demo/web candidate=web-1 session=S1 \\\n" +
			"      address=http://web-1:8080 --wait applied\n" +
			"  journald publish join demo candidate=web-1 incarnation=1 components=web\n" +
			"  journald publish -f events.jsonl",
		Args: func(_ *cobra.Command, args []string) error {
			switch {
			case p.file != "" && len(args) > 0:
				return errors.New("-f FILE and KIND GROUP/COMPONENT exclude each other")
			case p.file == "" && len(args) < 2:
				return errors.New(
					"KIND and GROUP[/COMPONENT], or -f FILE, are missing; " +
						"`journald publish --help` has examples")
			}
			return nil
		},
		ValidArgsFunction: completePublish(r),
		RunE: func(c *cobra.Command, args []string) error {
			// Reject an invalid -o before anything is stored.
			if _, err := newPrinter(p.out, p.format); err != nil {
				return err
			}
			if p.file != "" {
				return p.publishFile(c.Context())
			}
			return p.publishOne(c.Context(), args)
		},
	}

	c.Flags().StringVarP(&p.file, "file", "f", "",
		"`FILE` with one event a line, or an array; - for standard input")
	c.Flags().StringVar(&p.wait, "wait", "applied",
		"applied: until the verdict is known; published: until all targets show it;\n"+
			"stored: until it is on disk")
	c.Flags().StringVar(&p.id, "id", "",
		"id of the event; with the same id it can be repeated safely (default a new id)")
	c.Flags().StringVar(&p.source, "source", "",
		"source of the event (default from the candidate or the actor)")
	p.addSigningFlag(c)
	addOutputFlag(c, &p.format)
	return c
}

func (p *publisher) publishOne(ctx context.Context, args []string) error {
	event, err := p.shortForm(args[0], args[1], args[2:])
	if err != nil {
		return usageError(err)
	}

	text, err := json.Marshal(event, json.Deterministic(true))
	if err != nil {
		return usageError(fmt.Errorf("write the event as JSON: %w", err))
	}

	var ack api.Ack
	err = p.post(ctx, "application/json", text, &ack)
	refusal, refused := errors.AsType[*problem](err)
	isStored := refused && len(refusal.Events) > 0
	if err != nil && !isStored && mayBeStored(ctx, err) {
		return fmt.Errorf("%w\nthe event may be stored; it can be repeated safely with --id %s",
			err, event["id"])
	}
	if err != nil {
		return err
	}
	return p.report([]api.Ack{ack})
}

// shortForm builds an event from the arguments. The short form is a flat JSON
// object, which the server expands into a CloudEvent.
func (p *publisher) shortForm(kind, name string, pairs []string) (map[string]any, error) {
	group, component, _ := strings.Cut(name, "/")
	event := map[string]any{"kind": kind, "group": group}
	if component != "" {
		event["component"] = component
	}

	for _, pair := range pairs {
		if err := setMember(event, pair); err != nil {
			return nil, err
		}
	}

	p.addDefaults(kind, event)
	if p.source != "" {
		event["source"] = p.source
	}

	event["id"] = p.id
	if p.id == "" {
		id, err := uuid.NewV7()
		if err != nil {
			return nil, fmt.Errorf("make an id: %w", err)
		}
		event["id"] = id.String()
	}
	return event, nil
}

// addDefaults fills in the members that are tedious to give by hand. A counter
// that must increase from event to event defaults to the current time in
// milliseconds, and the actor defaults to the current user.
func (p *publisher) addDefaults(kind string, event map[string]any) {
	counters := map[string]string{"confirm": "attempt", "health": "run"}
	if name := counters[kind]; name != "" && event[name] == nil {
		event[name] = time.Now().UnixMilli()
	}
	switch kind {
	case "transfer", "schedule", "exclude", "include", "pause", "resume", "policy", "reject":
		if event["actor"] == nil {
			event["actor"] = p.currentUser()
		}
	}
}

// setMember sets a field from key=value, key.sub=value or key:=JSON.
func setMember(event map[string]any, pair string) error {
	key, text, ok := strings.Cut(pair, "=")
	if !ok || key == "" {
		return fmt.Errorf("%q is not key=value", pair)
	}

	key, isJSON := strings.CutSuffix(key, ":")
	value, err := parseValue(key, text, isJSON)
	if err != nil {
		return err
	}

	outer, inner, nested := strings.Cut(key, ".")
	if _, exists := event[outer]; exists && !nested {
		return fmt.Errorf("%s is given twice", outer)
	}
	if !nested {
		event[outer] = value
		return nil
	}

	object, ok := event[outer].(map[string]any)
	if !ok {
		object = map[string]any{}
		event[outer] = object
	}
	object[inner] = value
	return nil
}

// parseValue converts text to the type that the member key requires. If isJSON
// is set, text is parsed as JSON instead.
func parseValue(key, text string, isJSON bool) (value any, err error) {
	switch {
	case isJSON:
		err = json.Unmarshal([]byte(text), &value)
	case isNumeric(key):
		value, err = strconv.ParseInt(text, 10, 64)
	case key == "ready" || key == "force" || key == "gap" || key == "ends" || key == "renewed":
		value, err = strconv.ParseBool(text)
	case key == "components" || key == "participants":
		value = strings.Split(text, ",")
	default:
		value = text
	}

	_, malformed := errors.AsType[*strconv.NumError](err)
	switch {
	case malformed && isNumeric(key):
		return nil, fmt.Errorf("%s=%s: must be a whole number", key, text)
	case malformed:
		return nil, fmt.Errorf("%s=%s: must be true or false", key, text)
	case err != nil:
		return nil, fmt.Errorf("%s=%s: %w", key, text, err)
	}
	return value, nil
}

func isNumeric(key string) bool {
	switch key {
	case "attempt", "run", "priority", "revision", "sequence", "approves", "lock.revision":
		return true
	}
	return false
}

// post sends events, and reads the response.
func (p *publisher) post(ctx context.Context, contentType string, body []byte, into any) error {
	body, err := p.signEvents(ctx, body)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, p.timeout+responseGrace)
	defer cancel()

	path := "/v1/events"
	if p.wait != waitStored {
		path += "?" + url.Values{
			"wait":    {p.wait},
			"timeout": {min(p.timeout, maxWait).String()},
		}.Encode()
	}

	response, err := p.do(ctx, http.MethodPost, path, contentType, body)
	if refusal, ok := errors.AsType[*problem](err); ok && len(refusal.Events) > 0 {
		// The events were stored despite the error, so print their sequences.
		reportErr := p.report(refusal.Events)
		if errors.Is(reportErr, errReported) {
			// A bad verdict decides the exit code, but must not silence err.
			return &exitError{code: exitCode(ctx, reportErr), err: err}
		}
		return errors.Join(err, reportErr)
	}
	if err != nil {
		return err
	}
	return p.decode(response, into)
}

// report prints the results of the events. If some had no effect, the returned
// error carries the exit code for the first of them.
func (p *publisher) report(acks []api.Ack) error {
	out, err := newPrinter(p.out, p.format)
	if err != nil {
		return err
	}
	for _, a := range acks {
		if a.Warning != "" {
			fmt.Fprintf(p.err, "warning: record %d: %s\n", a.Sequence, a.Warning)
		}
	}
	l := newListing(acks, ackColumns(), func(a *api.Ack) string {
		return strconv.FormatUint(a.Sequence, 10)
	})
	return errors.Join(out.print(l), verdictError(acks))
}

func ackColumns() []column[api.Ack] {
	return []column[api.Ack]{
		{header: "SEQUENCE", cell: func(a *api.Ack) string {
			return strconv.FormatUint(a.Sequence, 10)
		}},
		{header: "VERDICT", cell: ackVerdict},
		{header: "ID", cell: func(a *api.Ack) string { return a.ID }},
		{header: "REASON", cell: func(a *api.Ack) string { return a.Reason }},
	}
}

// ackVerdict returns the verdict, and whether all targets show the event.
func ackVerdict(a *api.Ack) string {
	verdict := orDash(string(a.Verdict))
	if a.Duplicate {
		verdict = string(view.Duplicate)
	}
	if a.Published {
		verdict += ", published"
	}
	return verdict
}

func verdictError(acks []api.Ack) error {
	for _, a := range acks {
		switch a.Verdict {
		case view.Stale, view.UnknownSession, view.Superseded, view.Void, view.PendingApproval:
			return &exitError{code: exitConflict, err: errReported}
		case view.Invalid:
			return negativeAnswer(errReported)
		}
	}
	return nil
}

// maxWait is the longest wait that the server allows.
const maxWait = 5 * time.Minute

// publishFile sends the events of a file in batches. Each batch is stored as a
// whole or not at all.
func (p *publishCommand) publishFile(ctx context.Context) (err error) {
	in := p.in
	if p.file != "-" {
		f, err := os.Open(p.file)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		in = f
	}

	file, err := openEventFile(in)
	if err != nil {
		return usageError(fmt.Errorf("read %s: %w", p.file, err))
	}

	var verdictErr error // first error; the rest of the file is sent anyway
	for linesSent := 0; ; linesSent = file.line {
		batch, lines, err := file.readBatch()
		if err != nil {
			return usageError(p.uploadError(fmt.Errorf("read %s: %w", p.file, err), file, linesSent, nil))
		}
		if len(lines) == 0 {
			return verdictErr
		}

		var acks []api.Ack
		if err := p.post(ctx, "application/x-ndjson", batch, &acks); err != nil {
			return p.uploadError(err, file, linesSent, lines)
		}
		if err := p.report(acks); errors.Is(err, errReported) {
			verdictErr = cmp.Or(verdictErr, err)
		} else if err != nil {
			return err
		}
	}
}

// uploadError extends the error of a failed batch with the command that resumes
// the upload. lines holds the line numbers of the batch's events, and linesSent
// counts the lines before the batch.
func (p *publishCommand) uploadError(err error, file *eventFile, linesSent int, lines []int) error {
	if refusal, ok := errors.AsType[*problem](err); ok {
		refusal.inputLines = lines
	}
	if linesSent == 0 {
		return err
	}
	if file.array != nil {
		return fmt.Errorf("%w\nthe first %d events of the array are stored", err, file.countBefore)
	}
	return fmt.Errorf("%w\nthe first %d lines are stored; continue with\n"+
		"  tail -n +%d %s | journald publish -f -",
		err, linesSent, linesSent+1, p.file)
}

// signEvents turns the event on each line into a signed CloudEvent. Without
// --signing-key it returns the lines unchanged.
func (p *publisher) signEvents(ctx context.Context, lines []byte) ([]byte, error) {
	author, err := loadAuthor(ctx, p.remote)
	if err != nil {
		return nil, err
	}
	if author == nil {
		return lines, nil
	}
	return author.signLines(lines)
}
