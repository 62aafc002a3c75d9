// Package k8sbackend runs scenarios (scripted incidents, see package scenario)
// against a real Kubernetes API server instead of a simulated one.
//
// Each ConfigMap is reached in two ways. journald writes it through its
// production adapter, with the scenario's faults injected into the requests.
// The scenario uses a separate, fault-free client to inspect the result and to
// play other writers.
package k8sbackend

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/cmd/journald/internal/sessions"
	"github.com/leadership-journal/journald/internal/scenario"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

const (
	// leaderKeyPrefix plus a component is the key of a leader,
	// "SESSION,ADDRESS".
	leaderKeyPrefix = "org.apache.flink.k8s.leader."
	// fenceAnnotation holds the journal sequence that fences off older writes.
	fenceAnnotation = "leadership-journal.io/sequence"
	// lockAnnotation holds the lock of Flink's own election.
	lockAnnotation = "control-plane.alpha.kubernetes.io/leader"
	// versionBumpAnnotation is changed to force a new resource version.
	versionBumpAnnotation = "example.com/touched"
)

// Backend creates a ConfigMap with the layout flink for each target, in one
// namespace. Each has a new name, so that scenarios don't share objects.
type Backend struct {
	config    *rest.Config
	namespace string
	client    *rest.RESTClient
	logger    *slog.Logger
}

// New returns a backend for an existing namespace. It returns an error if
// ConfigMaps can't be created there.
func New(
	ctx context.Context, config *rest.Config, namespace string, logger *slog.Logger,
) (*Backend, error) {
	client, err := newClient(config)
	if err != nil {
		return nil, fmt.Errorf("create a client for %s: %w", config.Host, err)
	}
	b := &Backend{config: config, namespace: namespace, client: client, logger: logger}
	probe := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "scenario-"}}
	err = b.newConfigMapRequest(http.MethodPost).Param("dryRun", metav1.DryRunAll).Body(probe).Do(ctx).Error()
	if err != nil {
		return nil, fmt.Errorf("can't create a ConfigMap in namespace %s of %s: %w",
			namespace, config.Host, err)
	}
	return b, nil
}

// Check implements [scenario.Backend]. A ConfigMap supports all scenarios
// except those with the lock of an election.
func (b *Backend) Check(spec journal.Target, _ []string) error {
	if spec.Kind == scenario.LockKind {
		return fmt.Errorf("target %s: the lock of an election is always simulated", spec.Name)
	}
	return nil
}

// Open implements [scenario.Backend].
func (b *Backend) Open(_ context.Context, group string, spec journal.Target) (scenario.Object, error) {
	id, err := uuid.NewRandom()
	if err != nil {
		return nil, fmt.Errorf("create a name for the object of %s: %w", spec.Name, err)
	}
	spec.Kind = k8s.ConfigMap
	spec.Layout = k8s.Flink
	spec.Namespace = b.namespace
	spec.Object = "scenario-" + strings.ToLower(spec.Name) + "-" + id.String()
	return &targetConfigMap{Backend: b, group: group, spec: spec, sessionsByUUID: sessions.Names{}}, nil
}

// targetConfigMap is the ConfigMap behind one target of a scenario.
type targetConfigMap struct {
	*Backend
	group          string
	spec           journal.Target
	sessionsByUUID sessions.Names

	lockHolder string // holder of the lock, as the last foreign write set it
}

// Target implements [scenario.Object]. It returns the production adapter, with
// faults injected into its writes.
func (o *targetConfigMap) Target() (projector.Target, error) {
	config := rest.CopyConfig(o.config)
	config.Wrap(injectWriteFaults)
	client, err := k8s.NewClient(config, k8s.Options{Now: time.Now, Logger: o.logger})
	if err != nil {
		return nil, err
	}
	target, err := client.Connect(o.group, o.spec)
	if err != nil {
		return nil, err
	}
	return o.sessionsByUUID.Target(target), nil
}

// Show implements [scenario.Object]. It reads the published state from the
// ConfigMap.
func (o *targetConfigMap) Show(ctx context.Context, _ string) (scenario.State, error) {
	state := scenario.State{Entries: map[string]*journal.LeaderInfo{}, Holder: o.lockHolder}
	cm := &corev1.ConfigMap{}
	err := o.newConfigMapRequest(http.MethodGet).Name(o.spec.Object).Do(ctx).Into(cm)
	if apierrors.IsNotFound(err) {
		state.Revision, err = o.currentRevision(ctx)
		return state, err
	}
	if err != nil {
		return state, fmt.Errorf("read %s: %w", o.spec.Object, err)
	}

	if state.Revision, err = strconv.ParseUint(cm.ResourceVersion, 10, 64); err != nil {
		return state, fmt.Errorf("read %s: %w", o.spec.Object, err)
	}
	if text := cm.Annotations[fenceAnnotation]; text != "" {
		if state.Sequence, err = strconv.ParseUint(text, 10, 64); err != nil {
			return state, fmt.Errorf("read the fence of %s: %w", o.spec.Object, err)
		}
	}

	// journald itself may have taken the lock, to force a new election.
	if strings.Contains(cm.Annotations[lockAnnotation], `"`+projector.Reelection+`"`) {
		state.Holder = projector.Reelection
	}

	for key, value := range cm.Data {
		if component, ok := strings.CutPrefix(key, leaderKeyPrefix); ok {
			session, address, _ := strings.Cut(value, ",")
			id, err := uuid.Parse(session)
			if err != nil {
				return state, fmt.Errorf("read %s of %s: %w", key, o.spec.Object, err)
			}
			state.Entries[component] = &journal.LeaderInfo{Session: o.sessionsByUUID[id], Address: address}
		}
	}
	return state, nil
}

// currentRevision returns the API server's current resource version. It stands
// in for the version of a ConfigMap that does not exist.
func (o *targetConfigMap) currentRevision(ctx context.Context) (uint64, error) {
	list := &corev1.ConfigMapList{}
	selector := "metadata.name=" + o.spec.Object
	err := o.newConfigMapRequest(http.MethodGet).Param("fieldSelector", selector).Do(ctx).Into(list)
	if err != nil {
		return 0, fmt.Errorf("list %s: %w", o.spec.Object, err)
	}
	return strconv.ParseUint(list.ResourceVersion, 10, 64)
}

// Write implements [scenario.Object]. It changes the ConfigMap as a writer
// other than journald would.
func (o *targetConfigMap) Write(ctx context.Context, c scenario.Change) error {
	cm := &corev1.ConfigMap{}
	err := o.newConfigMapRequest(http.MethodGet).Name(o.spec.Object).Do(ctx).Into(cm)
	missing := apierrors.IsNotFound(err)
	if missing {
		cm = &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: o.spec.Object}}
	} else if err != nil {
		return fmt.Errorf("read %s: %w", o.spec.Object, err)
	}

	o.applyChange(cm, c)
	if missing {
		err = o.newConfigMapRequest(http.MethodPost).Body(cm).Do(ctx).Error()
	} else {
		err = o.newConfigMapRequest(http.MethodPut).Name(cm.Name).Body(cm).Do(ctx).Error()
	}
	if err != nil {
		return fmt.Errorf("change %s: %w", o.spec.Object, err)
	}
	return nil
}

// applyChange edits cm as another writer would, and tracks the lock's holder.
func (o *targetConfigMap) applyChange(cm *corev1.ConfigMap, c scenario.Change) {
	if cm.Annotations == nil {
		cm.Annotations = map[string]string{}
	}
	if cm.Data == nil {
		cm.Data = map[string]string{}
	}

	cm.Annotations[versionBumpAnnotation] = time.Now().Format(time.RFC3339Nano)
	switch {
	case c.Touch:
	case c.Entry == nil:
		delete(cm.Data, leaderKeyPrefix+c.Component)
	default:
		cm.Data[leaderKeyPrefix+c.Component] = o.sessionsByUUID.UUID(c.Entry.Session).String() + "," + c.Entry.Address
	}

	if c.Sequence != 0 {
		cm.Annotations[fenceAnnotation] = strconv.FormatUint(c.Sequence, 10)
	}
	if !c.Touch {
		o.lockHolder = c.Holder
	}
	if o.spec.Guarded && !c.Touch {
		cm.Annotations[lockAnnotation] = fmt.Sprintf(
			`{"holderIdentity":%q,"leaseDuration":"PT15S","leaderTransitions":0}`, c.Holder)
	}
}

// Drop implements [scenario.Object]. It deletes the ConfigMap.
func (o *targetConfigMap) Drop(ctx context.Context) error {
	o.lockHolder = ""
	err := o.newConfigMapRequest(http.MethodDelete).Name(o.spec.Object).Do(ctx).Error()
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete %s: %w", o.spec.Object, err)
	}
	return nil
}

// Close implements [scenario.Object].
func (o *targetConfigMap) Close(ctx context.Context) error { return o.Drop(ctx) }
