package storesize_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/storesize"
)

func TestCheckLimit(t *testing.T) {
	const mib = 1 << 20
	for name, c := range map[string]struct {
		maxStore, maxBytes, used, limit int64
		remedy                          string
	}{
		"no setting":                {0, 0, 900 * mib, 1000 * mib, ""},
		"only maxBytes":             {0, 10 * mib, 900 * mib, 1000 * mib, ""},
		"a tiny limit":              {20 << 10, 0, 5 << 10, 7000 * mib, "set nats.maxStore to at least 2MiB"},
		"the limit fits":            {1000 * mib, 0, 870 * mib, 875 * mib, ""},
		"below 80 % of the share":   {1000 * mib, 0, 560*mib - 1, 7000 * mib, ""},
		"at 80 % of the share":      {1000 * mib, 0, 560 * mib, 7000 * mib, "set nats.maxStore to at least 1002MiB"},
		"the remedy":                {1002 * mib, 0, 560 * mib, 7000 * mib, ""},
		"below 80 % of maxBytes":    {1000 * mib, 800 * mib, 640*mib - 1, 7000 * mib, ""},
		"at 80 % of maxBytes":       {1000 * mib, 800 * mib, 640 * mib, 7000 * mib, "802MiB and nats.maxStore to at least 917MiB"},
		"the remedy with both keys": {917 * mib, 802 * mib, 640 * mib, 7000 * mib, ""},
	} {
		if err := storesize.CheckLimit(c.maxStore, c.maxBytes, c.used, c.limit); c.remedy == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, c.remedy, name)
		}
	}
}
