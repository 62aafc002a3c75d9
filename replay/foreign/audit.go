package foreign

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// Audit is [AuditFiles] for one file.
func Audit(file io.Reader) (*Log, error) { return AuditFiles(file) }

// AuditFiles reconstructs the history of leader elections from the audit logs
// of Kubernetes API servers (audit.k8s.io/v1, JSON). A leader in Kubernetes
// holds a lock, an object that it rewrites every few seconds, so the logged
// writes show each change of leader.
//
// Locks are Leases, and ConfigMaps and Endpoints with the annotations of a
// client library or of Patroni. The leaders that Flink writes to its ConfigMap
// are used too. Events may be wrapped in the entries of other logs, of at most
// 128 MiB each. A truncated entry is skipped, and a lock with a write that can't
// be read is left out. [Log.Notes] names both.
//
// A namespace is a group. A component has the name of its lock: leases/<name>,
// configmaps/<name>, and configmaps/<name>/<component> for Flink's leaders.
//
//   - A lock that was not renewed for its lease duration is revoked as expired,
//     at the time of its last renewal.
//   - A lock that another holder takes before that is not revoked, so the terms
//     overlap.
//   - If one of Flink's entries is removed while the lock keeps its holder, it
//     is withdrawn in the name of the user that removed it.
//
// The journal ends with the last line of the log, of any kind. If that line
// changed no lock, it ends with an observation of one.
//
// An update names the revision that it replaced. If that revision was not
// logged, the log is incomplete. A missing renewal then proves nothing, so the
// holder counts as unknown rather than expired, and a new holder's term begins
// at the lock's acquireTime. Only level RequestResponse can show that a log is
// complete. At level Metadata the pod that keeps writing a Lease is its holder.
//
// Lines may be in any order. Memory grows with the number of changes, not of
// renewals. Each error wraps [ErrUnreadable] and names the line.
func AuditFiles(files ...io.Reader) (*Log, error) {
	a := &auditLog{
		objects:       map[lockName]*observations{},
		deletions:     map[lockName][]observation{},
		unreadable:    map[lockName]error{},
		withoutResult: map[lockName]bool{},
	}
	for i, file := range files {
		text, err := openText(file)
		if err != nil {
			return nil, err
		}

		if len(files) > 1 {
			a.file = fmt.Sprintf("file %d, ", i+1)
		}
		entries, s := &unwrapper{log: a}, &splitter{truncated: a.skipTruncated}
		s.emit = func(entry []byte) error {
			a.entry, a.entryLine = entry, s.startLine
			return entries.readObject(entry)
		}
		if err := cmp.Or(s.readLines(text), entries.finish()); err != nil {
			if errors.Is(err, errIncomplete) {
				err = fmt.Errorf("it is not an audit event: %w", err)
			}
			return nil, fmt.Errorf("%w: %s: %w", ErrUnreadable, a.place(s.startLine), err)
		}
		if s.foundText && a.otherEntry == "" {
			a.otherEntry = "text of another kind"
		}
	}

	if a.events == 0 && a.otherEntry != "" {
		return nil, fmt.Errorf("%w: it has no audit events of Kubernetes, but %s",
			ErrUnreadable, a.otherEntry)
	}
	return a.buildLog()
}

// auditLog converts a log in two phases, because its lines may be in any order.
// First readLine collects the writes of each object. Then buildLog sorts them
// and replays them through a lockState for each object, which emits the events.
type auditLog struct {
	objects map[lockName]*observations

	// linesWithoutObject counts the writes that were logged without the
	// resulting object. patchesWithoutObject counts those of them that have
	// a patch instead.
	linesWithoutObject, patchesWithoutObject int

	// withoutResult has the objects with a write whose new revision is not in
	// the log, so that nothing shows whether others are missing.
	withoutResult            map[lockName]bool
	podWrites, requestWrites int // used at the levels Metadata and Request

	file      string // prefix of a place, if there are several files
	entry     []byte // the outermost object that is being read
	entryLine int

	truncated       int
	truncatedPlaces []string

	events     int    // number of audit events
	otherEntry string // description of the first log entry that has no audit event

	newestLine time.Time // time of the newest line of any kind

	// incompleteObjects counts the objects for which the log lacks writes.
	// firstMissing is the first write after such a gap.
	incompleteObjects int
	firstMissing      *observation

	// restarts counts how often an object's revisions started over at a
	// lower number, as after a restore of etcd.
	restarts int

	// deletions are requests that deleted several objects, and were logged
	// without their names.
	deletions map[lockName][]observation

	// unreadable has the first error of each object that is left out. Its
	// other writes alone would show a holder that did not renew.
	unreadable map[lockName]error
}

// lockName identifies an object that can have a lock.
type lockName struct{ namespace, resource, name string }

// auditEvent has the members of an audit event that this package uses.
type auditEvent struct {
	Kind, APIVersion, Level, Stage, RequestURI, Verb string

	User struct {
		Username string
		Extra    map[string][]string
	}
	UserAgent      string
	ObjectRef      struct{ Resource, Subresource, Namespace, Name, ResourceVersion string }
	ResponseStatus struct{ Code int }
	RequestObject  jsontext.Value
	ResponseObject jsontext.Value
	StageTimestamp time.Time
}

// deleteCollection is the verb of a request that deletes all objects of a kind
// in a namespace, or those that a selector matches.
const deleteCollection = "deletecollection"

// lockResources returns the kinds of objects that can have a lock.
func lockResources() []string { return []string{"leases", "configmaps", "endpoints"} }

// ignoreCase lets the decoder match the fields of auditEvent, although the JSON
// members are in lower camel case.
func ignoreCase() json.Options { return json.MatchCaseInsensitiveNames(true) }

// eventForm tells how an audit event appears in the log, and so whether its
// kind and apiVersion can be checked.
type eventForm uint8

const (
	standalone eventForm = iota // must state its kind and apiVersion
	listItem                    // in an EventList, which states them for all items
)

// readLine reads one audit event, and records it if it changed a lock.
func (a *auditLog) readLine(text []byte, form eventForm) error {
	a.noteTime(text)

	// Avoid decoding an event that can't be about a lock.
	mentionsLock := slices.ContainsFunc(lockResources(), func(name string) bool {
		return bytes.Contains(text, []byte(`"`+name+`"`))
	})
	if !mentionsLock && jsontext.Value(text).IsValid() && (form == listItem || isAudit(text)) {
		a.events++
		return nil
	}

	var e auditEvent
	if err := json.Unmarshal(text, &e, ignoreCase()); err != nil {
		return fmt.Errorf("it is not an audit event: %w", err)
	}
	if form == standalone && (e.Kind != "Event" || !strings.HasPrefix(e.APIVersion, auditGroup+"/")) {
		return fmt.Errorf("it is a %q of %q, not an Event of audit.k8s.io/v1", e.Kind, e.APIVersion)
	}

	a.events++
	if !e.changesLock() {
		return nil
	}
	if e.StageTimestamp.IsZero() {
		return errors.New("it has no stageTimestamp")
	}
	a.observe(&e)
	return nil
}

// noteTime reads the time of a line without parsing the whole line. The time is
// one of the last members. A string can't contain the searched text, since its
// quotes would be escaped.
func (a *auditLog) noteTime(text []byte) {
	const name = `"stageTimestamp"`
	i := bytes.LastIndex(text, []byte(name))
	if i < 0 {
		return
	}
	value := bytes.TrimLeft(text[i+len(name):], ": \t\r\n\"")
	if n := bytes.IndexByte(value, '"'); n > 0 {
		if at, err := time.Parse(time.RFC3339Nano, string(value[:n])); err == nil {
			a.newestLine = latest(a.newestLine, at.UTC())
		}
	}
}

// changesLock reports whether a request successfully changed an object that may
// have a lock.
func (e *auditEvent) changesLock() bool {
	isWrite := slices.Contains([]string{"create", "update", "patch", "delete", deleteCollection}, e.Verb)
	code := e.ResponseStatus.Code
	succeeded := e.Stage == "ResponseComplete" && code >= 200 && code < 300
	mayBeLock := slices.Contains(lockResources(), e.ObjectRef.Resource) &&
		e.ObjectRef.Subresource == "" &&
		e.ObjectRef.Namespace != lockrecord.NodeNamespace // heartbeats of nodes
	return isWrite && succeeded && mayBeLock && !strings.Contains(e.RequestURI, "dryRun=All")
}

// observe records the state of an object after a request.
func (a *auditLog) observe(e *auditEvent) {
	write := observation{
		object: lockName{
			namespace: e.ObjectRef.Namespace,
			resource:  e.ObjectRef.Resource,
			name:      e.ObjectRef.Name,
		},
		at:           e.StageTimestamp.UTC(),
		writer:       e.User.Username,
		deleted:      e.Verb == "delete",
		created:      e.Verb == "create",
		baseRevision: parseRevision(e.ObjectRef.ResourceVersion),
	}
	if write.writer == "" {
		write.writer = cmp.Or(e.UserAgent, "somebody")
	}

	if e.Verb == deleteCollection {
		a.deleteObjects(write, e)
		return
	}
	if write.deleted {
		a.addObservation(write)
		return
	}

	// Without a response, the request shows the new state, unless it is
	// only a patch.
	text := e.ResponseObject
	if len(text) == 0 {
		a.withoutResult[write.object] = true
		if a.observePod(write, e) {
			return
		}
		if e.Verb != "patch" && len(e.RequestObject) > 0 {
			text = e.RequestObject
			a.requestWrites++
		}
	}
	if len(text) == 0 {
		a.linesWithoutObject++
		if len(e.RequestObject) > 0 {
			a.patchesWithoutObject++
		}
		return
	}
	if err := a.readObject(&write, text); err != nil && a.unreadable[write.object] == nil {
		a.unreadable[write.object] = fmt.Errorf("its write at %s can't be read: %w", write.at.Format(time.RFC3339), err)
	}
}

// parseRevision parses a resource version. The API defines them as opaque. If
// one is not a number, parseRevision returns 0, and the order follows from the
// times.
func parseRevision(text string) uint64 {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// deleteObjects records a request that deleted several objects. The response
// has either the objects or only a status.
func (a *auditLog) deleteObjects(write observation, e *auditEvent) {
	var response struct {
		Items []struct {
			Metadata struct {
				Name string `json:"name"`
			} `json:"metadata"`
		} `json:"items"`
	}
	write.deleted = true
	if err := json.Unmarshal(e.ResponseObject, &response); err == nil && response.Items != nil {
		for i := range response.Items {
			write.object.name = response.Items[i].Metadata.Name
			a.addObservation(write)
		}
		return
	}

	// Without a selector, all objects of this kind in the namespace are
	// gone. With one, the log doesn't tell which are, so the request is
	// ignored. A deleted lock then shows by expiring or being created
	// again.
	if !strings.Contains(e.RequestURI, "Selector=") {
		a.deletions[write.object] = append(a.deletions[write.object], write)
	}
}

// addDeletions merges the requests that deleted a whole collection into the
// writes of one object. Both lists must be sorted.
func (a *auditLog) addDeletions(name lockName, list *observations) {
	deletions := a.deletions[lockName{namespace: name.namespace, resource: name.resource}]
	if len(deletions) == 0 {
		return
	}

	var all []observation
	for i, write := range list.writes {
		all = append(all, write)

		// The first deletion after this write applies if it precedes the next
		// write.
		next, _ := slices.BinarySearchFunc(deletions, write.renewedAt, func(d observation, at time.Time) int {
			return d.at.Compare(at)
		})
		isLast := i+1 == len(list.writes)
		if next < len(deletions) && !write.deleted &&
			(isLast || deletions[next].at.Before(list.writes[i+1].at)) {
			deletion := deletions[next]
			deletion.object = name
			deletion.renewedAt = deletion.at
			all = append(all, deletion)
		}
	}
	list.writes = all
}

// readObject reads the lock and Flink's leaders from an object.
func (a *auditLog) readObject(write *observation, text jsontext.Value) (err error) {
	var object struct {
		Metadata kubewire.ObjectMeta `json:"metadata"`
		Spec     jsontext.Value      `json:"spec"`
		Data     map[string]string   `json:"data"`
	}
	if err := json.Unmarshal(text, &object); err != nil {
		return err
	}
	if object.Metadata.Labels[lockrecord.APIServerLabel] != "" {
		return nil // this Lease identifies an API server and elects no leader
	}

	// In a create request, only the object has the name.
	write.object.name = cmp.Or(write.object.name, object.Metadata.Name)
	write.revision = parseRevision(object.Metadata.ResourceVersion)

	annotations := object.Metadata.Annotations
	switch {
	case write.object.resource == "leases" && len(object.Spec) > 0:
		write.lock, err = lockrecord.Parse(object.Spec)
	case annotations[lockrecord.Annotation] != "":
		write.lock, err = lockrecord.Parse([]byte(annotations[lockrecord.Annotation]))
	case annotations["renewTime"] != "":
		var ok bool
		write.lock, ok = (&kubewire.Object{Metadata: object.Metadata}).Lock(kubewire.ConfigMap)
		if !ok && annotations["leader"] != "" {
			err = errors.New("the annotations are not those of Patroni")
		}
	}
	if err != nil {
		return err
	}
	write.lock.Renewed = "" // so that renewals compare equal and can be merged

	for key, value := range object.Data {
		if component, ok := strings.CutPrefix(key, lockrecord.FlinkPrefix); ok {
			if write.leaders == nil {
				write.leaders = map[string]string{}
			}
			write.leaders[component] = value
		}
	}
	a.addObservation(*write)
	return nil
}

func (a *auditLog) addObservation(write observation) {
	if a.objects[write.object] == nil {
		a.objects[write.object] = &observations{}
	}
	a.objects[write.object].add(write)
}

// buildLog converts the observations to a journal.
func (a *auditLog) buildLog() (*Log, error) {
	builder := newJournalBuilder("k8s-audit")
	for name := range a.unreadable {
		delete(a.objects, name)
	}
	names := slices.SortedFunc(maps.Keys(a.objects), lockName.compare)
	a.sortAndMarkGaps(names)

	// A lock must know from the start whether it will have entries of
	// Flink, since that determines its components.
	locks := map[lockName]*lockState{}
	var all []observation
	for _, name := range names {
		l := &lockState{journalBuilder: builder, name: name, flinkEntries: map[string]*flinkEntry{}}
		l.doubt = a.doubtOf(name)
		for _, write := range a.objects[name].writes {
			for component := range write.leaders {
				l.kind = flinkLock
				l.flinkEntries[component] = &flinkEntry{}
			}
		}
		locks[name] = l
		all = append(all, a.objects[name].writes...)
	}

	slices.SortStableFunc(all, func(x, y observation) int { return x.at.Compare(y.at) })
	for i := range all {
		locks[all[i].object].apply(&all[i])
	}

	// Expire the locks that were no longer renewed at the end of the log.
	var last *lockState // the last renewed lock among those that had a term
	for _, name := range names {
		l := locks[name]
		l.finish(a.newestLine)
		if l.hadTerm && (last == nil || l.renewedAt.After(last.renewedAt)) {
			last = l
		}
	}

	// Renewals add no record, and a replay ends with the last record. Add
	// an observation, so that open gaps last until the end of the log.
	if last != nil && builder.latestTime().Before(a.newestLine) {
		last.addWatch(a.newestLine)
	}
	notes := a.notes()
	if builder.longestLapsed > 0 {
		notes = append(notes, fmt.Sprintf("A term whose lease expired ends at its last renewal. "+
			"Its holder may have worked for up to %s of the gap that follows.", builder.longestLapsed))
	}
	return builder.build(notes)
}

// sortAndMarkGaps sorts the writes of each object, and marks the places where
// the log lacks some.
func (a *auditLog) sortAndMarkGaps(names []lockName) {
	for _, list := range a.deletions {
		slices.SortFunc(list, func(x, y observation) int { return x.at.Compare(y.at) })
	}

	for _, name := range names {
		list := a.objects[name]
		list.compact()
		if list.podWrites > 0 {
			list.findSeries()
		}
		a.addDeletions(name, list)
		for i := range list.writes {
			if list.writes[i].restarted {
				a.restarts++
			}
		}
		if first := list.markMissing(assumeComplete); first != nil && !a.withoutResult[name] {
			a.incompleteObjects++
			if a.firstMissing == nil || first.at.Before(a.firstMissing.at) {
				a.firstMissing = first
			}
		}
	}
	for _, name := range names {
		if a.doubtOf(name) != "" {
			a.objects[name].markMissing(assumeIncomplete)
			a.objects[name].markUnknown()
		}
	}
}

// doubtOf tells why writes of an object may be missing where its revisions can't
// show it. It returns "" if the log counts as complete.
func (a *auditLog) doubtOf(name lockName) string {
	switch {
	case a.withoutResult[name]:
		return "the log lacks the results of writes of the lock"
	case a.incompleteObjects > 0:
		return "the log lacks writes of the lock"
	}
	return ""
}

func (n lockName) compare(other lockName) int {
	return cmp.Or(
		cmp.Compare(n.namespace, other.namespace),
		cmp.Compare(n.resource, other.resource),
		cmp.Compare(n.name, other.name),
	)
}

// notes describes the lines that could not be used.
func (a *auditLog) notes() []string {
	var notes []string
	for _, name := range slices.SortedFunc(maps.Keys(a.unreadable), lockName.compare) {
		notes = append(notes, fmt.Sprintf("The lock %s/%s/%s is left out: %v.",
			name.namespace, name.resource, name.name, a.unreadable[name]))
	}
	if write := a.firstMissing; write != nil {
		notes = append(notes, fmt.Sprintf(
			"The log is incomplete: it lacks writes of %s, the first before %s, of %s/%s/%s. "+
				"Whether a lock had a holder meanwhile, or has one at the end, is not known, "+
				"and not counted as a time without a leader. "+
				"Import the logs of all API servers together, with the rotated files.",
			countText(a.incompleteObjects, "lock", "locks"), write.renewedAt.Format(time.RFC3339),
			write.object.namespace, write.object.resource, write.object.name))
	}
	if a.truncated > 0 {
		notes = append(notes, a.truncatedNote())
	}
	if a.podWrites > 0 {
		notes = append(notes, countText(a.podWrites, "write of a Lease has", "writes of Leases have")+
			" level Metadata, so the pod that keeps writing a Lease counts as its leader. "+
			"Why a term ended is not known, nor whether anybody led until the next one: that time is unobserved, not downtime.")
	}
	if a.requestWrites > 0 {
		notes = append(notes, countText(a.requestWrites, "write has", "writes have")+
			" no response, as at level Request, so nothing shows that the log is complete: "+
			"a time without renewals is unobserved, not downtime.")
	}
	if a.restarts > 0 {
		notes = append(notes, "Resource versions fell "+countText(a.restarts, "time", "times")+
			", as after a restored backup of etcd or in a new cluster: "+
			"the writes before and after that are ordered by time.")
	}
	if n := a.linesWithoutObject - a.patchesWithoutObject; n > 0 {
		notes = append(notes, countText(n, "line names", "lines name")+
			" a Lease, a ConfigMap or Endpoints without what was written, and can't be used: "+
			"that takes level RequestResponse, or a Lease at level Metadata whose user names a pod.")
	}
	if a.patchesWithoutObject > 0 {
		notes = append(notes, countText(a.patchesWithoutObject, "line has", "lines have")+
			" a patch without what came of it: "+
			"have the audit policy log at level RequestResponse, not Request.")
	}
	return notes
}

// noteOther describes the first entry without an audit event, for the error
// message in case the whole log has none.
func (a *auditLog) noteOther(members map[string]jsontext.Value) {
	if a.otherEntry != "" {
		return
	}
	names := slices.Sorted(maps.Keys(members))
	a.otherEntry = "JSON objects with the fields " + strings.Join(names[:min(len(names), 8)], ", ")
	if members["protoPayload"] != nil {
		a.otherEntry = "entries of Google Cloud Logging (GKE), which have another format"
	}
}
