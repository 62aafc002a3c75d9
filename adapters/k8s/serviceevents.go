package k8s

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/leadership-journal/journald/internal/lib/eventtext"
)

const (
	repeatEventAfter = 30 * time.Minute // Kubernetes keeps an Event for an hour
	maxEventText     = 1024
)

// fault is something that the owner of a Service should know.
type fault struct{ reason, message string }

func faultf(reason, format string, args ...any) *fault {
	return &fault{reason, eventtext.Shorten(fmt.Sprintf(format, args...), maxEventText)}
}

// Error implements error.
func (f *fault) Error() string { return f.message }

// warn creates an Event for a Service, unless it has a recent one with this text.
func (s *Services) warn(ctx context.Context, service *corev1.Service, f *fault) {
	key, now := string(service.UID)+f.message, s.client.opts.Now()
	s.mu.Lock()
	maps.DeleteFunc(s.warned, func(_ string, at time.Time) bool { return now.Sub(at) > repeatEventAfter })
	_, isRecent := s.warned[key]
	s.mu.Unlock()
	if isRecent {
		return
	}

	events := collection[corev1.Event]{client: s.client, api: s.core, resource: "events", namespace: service.Namespace}
	err := events.do(ctx, events.request(http.MethodPost), &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{GenerateName: service.Name + "-"},
		InvolvedObject: corev1.ObjectReference{
			APIVersion: "v1", Kind: "Service", Namespace: service.Namespace, Name: service.Name, UID: service.UID,
		},
		Type: corev1.EventTypeWarning, Reason: f.reason, Message: f.message, Source: corev1.EventSource{Component: fieldManager},
		FirstTimestamp: metav1.NewTime(now), LastTimestamp: metav1.NewTime(now), Count: 1,
	}, &struct{}{})
	if err != nil && ctx.Err() == nil {
		s.client.opts.Logger.WarnContext(ctx, "failed to create an Event for a Service",
			"namespace", service.Namespace, "service", service.Name, "event", f.message, "error", err)
	}
	if err == nil || isPermanent(statusCode(err)) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.warned[key] = now
	}
}
