package kubernetes

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnreadyPodMayStillRunPatroni(t *testing.T) {
	const running, waiting = `{"running": {"startedAt": "2026-01-01T00:00:00Z"}}`, `{}`
	for name, c := range map[string]struct {
		ready, containersReady, patroni string
		isLost                          bool
	}{
		"it is ready":                         {"True", "True", running, false},
		"it lags, or its exporter has failed": {"False", "False", running, false},
		"Patroni has crashed":                 {"False", "False", waiting, true},
		"its node is lost":                    {"False", "True", running, true},
	} {
		var pod podState
		require.NoError(t, json.Unmarshal(fmt.Appendf(nil, `{"spec": {"containers": [{"name": "postgres"}, {"name": "exporter"}]}, "status": {
			"conditions": [{"type": "Ready", "status": %q}, {"type": "ContainersReady", "status": %q}],
			"containerStatuses": [{"name": "exporter", "state": %s}, {"name": "postgres", "state": %s}]}}`,
			c.ready, c.containersReady, running, c.patroni), &pod))
		require.Equal(t, c.isLost, pod.hasLostPatroni(), name)
	}
}
