package k8s

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// A record that the log refuses would stop all decisions of its group.
func TestMostServicesWithLongestNamesFitARecord(t *testing.T) {
	yes := func(string, string) bool { return true }
	namespace := strings.Repeat("n", 63)
	var services []*corev1.Service
	for i := range maxServices + 1 {
		services = append(services, &corev1.Service{ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: fmt.Sprintf("s%062d", i), CreationTimestamp: metav1.Unix(int64(1000-i), 0),
			Annotations: map[string]string{LeaderAnnotation: strings.Repeat("c", 128)},
		}})
	}
	newest := services[0]
	s := &Services{scope: ServiceScope{Allows: yes, IsKnown: yes}}
	c := s.survey(services)
	require.Len(t, c.faults, 1)
	require.Equal(t, "TooManyServices", c.faults[newest].reason)

	event := journal.Event{ID: "1", Source: "operator/a", Group: namespace, Data: &journal.Policy{
		Policy: policy.Default(), Targets: new(c.targets[namespace]), Order: journal.Order{Actor: "a", Reason: "r"},
	}}
	require.NoError(t, event.Validate())
	_, err := event.Encode()
	require.NoError(t, err)

	for _, name := range []string{"", "_", "..", "ü", strings.Repeat("c", 129)} {
		newest.Annotations[LeaderAnnotation] = name
		_, fault := s.subjectOf(newest)
		require.NotNil(t, fault, name)
	}
}
