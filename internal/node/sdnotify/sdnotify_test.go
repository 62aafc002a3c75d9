package sdnotify

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func notifier(log *strings.Builder, env map[string]string) *Notifier {
	getenv := func(name string) string { return env[name] }
	return FromEnvironment(getenv, slog.New(slog.NewTextHandler(log, nil)))
}

func TestWatchdogNeedsProgress(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket must be short
	socket, err := net.ListenPacket("unixgram", "notify")
	require.NoError(t, err)
	defer func() { require.NoError(t, socket.Close()) }()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var log strings.Builder
	var checks int64
	n := notifier(&log, map[string]string{"NOTIFY_SOCKET": "notify", "WATCHDOG_USEC": "400"})
	n.Run(ctx, func() time.Time {
		if checks++; checks == 6 {
			cancel()
		}
		return time.Unix(min(checks, 2), 0) // hangs after the second check
	})

	require.Empty(t, log.String())
	for _, want := range []string{"READY=1", "WATCHDOG=1", "WATCHDOG=1", "STOPPING=1"} {
		message := make([]byte, 64)
		size, _, err := socket.ReadFrom(message)
		require.NoError(t, err)
		require.Equal(t, want, string(message[:size]))
	}
}

func TestEnvironment(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, c := range map[string]struct {
		env map[string]string
		log string
	}{
		"no systemd":      {nil, "^$"},
		"another process": {map[string]string{"WATCHDOG_USEC": "5", "WATCHDOG_PID": "0"}, "^$"},
		"invalid timeout": {map[string]string{"WATCHDOG_USEC": "soon"}, "invalid WATCHDOG_USEC"},
		"missing socket":  {map[string]string{"NOTIFY_SOCKET": t.TempDir() + "/none"}, "notifying systemd failed"},
	} {
		var log strings.Builder
		n := notifier(&log, c.env)
		n.Run(ended, time.Now)
		require.Zero(t, n.watchdog, name)
		require.Regexp(t, c.log, log.String(), name)
	}
}
