package query

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
)

// The table shows the most important members of each kind of event.
func TestSummarizeRecord(t *testing.T) {
	for want, data := range map[string]string{
		"treeSize=9 rootHash=QH8=":                   `{"sequence":9,"viewHash":"f4","treeSize":9,"rootHash":"QH8="}`,
		"session=S1 ready=false reason=starting":     `{"session":"S1","ready":false,"reason":"starting"}`,
		"session=S1 to=jm-2 reason=drain":            `{"session":"S1","to":"jm-2","reason":"drain"}`,
		"candidate=a check=disk status=fail reason=": `{"candidate":"a","check":"disk","status":"fail","reason":"full","run":7}`,
		"target=cm entry=jm-1:80":                    `{"target":"cm","revision":10,"entry":{"session":"S1","address":"jm-1:80"}}`,
		"target=cm entry=none holder=jm-1":           `{"target":"cm","revision":11,"entry":null,"holder":"jm-1"}`,
		"target=cm reason=timeout":                   `{"target":"cm","entry":null,"gap":true,"reason":"timeout"}`,
		"-":                                          `{"components":["web"]}`,
	} {
		about, what := summarizeRecord(&api.Record{Event: []byte(`{"subject":"g/web","data":` + data + `}`)})
		require.Equal(t, "g/web", about)
		require.Contains(t, what, want)
	}
}
