package words_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal/words"
)

func TestUUIDInAPathStaysWhole(t *testing.T) {
	const id = "_7f0c6e0e-8f6a-5b0c-9d3e-6a6f75726e61"
	for _, path := range []string{"/druid/_c" + id + "-latch-0000000000", `"/a` + id + `"`, "http://a/job" + id} {
		text := path + " blocks pod" + id + " of candidate/node" + id
		require.Equal(t, path+" blocks pod_7f0c of candidate/node_7f0c", words.ShortID(text))
		require.Equal(t, []string{path + " blocks pod of candidate/node"}, words.ShortenIDs([]string{text}))
	}
}
