package seal_test

import (
	"encoding/hex"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
)

// sampleRecord returns a record whose hash was also computed by an independent
// implementation of RFC 6962.
func sampleRecord(n uint64) *journal.Record {
	return &journal.Record{
		Sequence: n,
		Time:     time.Unix(1785578400, 0).Add(time.Duration(n) * 1000000007),
		Subject:  fmt.Sprintf("leadership.g%d.c.grant", n%7),
		Raw:      fmt.Appendf(nil, `{"n":%d}`, n),
	}
}

// These hashes must never change: every later version must recognize old seals.
func TestGoldenRoots(t *testing.T) {
	roots := map[uint64]string{
		1:    "b022732275d962bca6f950a637f83f05e90c38f446c5baaa55823fdfad5ea101",
		2:    "c4004c7eb79b9a9db2214905007e0b5470565ed8d21fbde78593ca4c5af158cd",
		255:  "7ce880f43b37573078ed76a2b1257446bad3c27db3c60e068d84687bc49f3781",
		256:  "30c9e4accb7e5d68505e960ce9e8eb457899f20247ddf20c83c28d1bcad83dd9",
		257:  "4208a196cc117947c7b6ea2be2ce10ec99b3e66368873c85a195fcaf6ea2708d",
		1000: "434bde37c43c2dc8af70f7f26e948b8ba33775eb7d95643e931e54ce0c69dd3a",
	}
	tree := seal.NewTree(nil)
	for n := uint64(1); n <= 1000; n++ {
		tree.Append(seal.Leaf(sampleRecord(n)))
		if want, ok := roots[n]; ok {
			root := tree.Root()
			require.Equal(t, want, hex.EncodeToString(root[:]), "of %d records", n)
		}
	}
}

// The usual test vector for implementations of RFC 6962: the roots of eight
// leaves.
func TestCertificateTransparencyRoots(t *testing.T) {
	leaves := []string{"", "00", "10", "2021", "3031", "40414243", "5051525354555657", "606162636465666768696a6b6c6d6e6f"}
	roots := []string{
		"6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d",
		"fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125",
		"aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77",
		"d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
		"4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4",
		"76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef",
		"ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c",
		"5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328",
	}
	tree := seal.NewTree(nil)
	root := tree.Root()
	require.Equal(t, "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855", hex.EncodeToString(root[:]))
	for i, leaf := range leaves {
		data, err := hex.DecodeString(leaf)
		require.NoError(t, err)
		tree.Append(tlog.RecordHash(data))
		root := tree.Root()
		require.Equal(t, roots[i], hex.EncodeToString(root[:]))
	}
}

// The leaf hash covers each part of a record and messages of any length.
func TestLeafCoversWholeRecord(t *testing.T) {
	r := sampleRecord(1)
	r.Raw = []byte(strings.Repeat("x", 5000))
	want := fmt.Sprintf("1\n1785578401000000007\nleadership.g1.c.grant\n%s", r.Raw)
	require.Equal(t, tlog.RecordHash([]byte(want)), seal.Leaf(r))
	for name, change := range map[string]func(*journal.Record){
		"sequence": func(r *journal.Record) { r.Sequence++ },
		"time":     func(r *journal.Record) { r.Time = r.Time.Add(1) },
		"subject":  func(r *journal.Record) { r.Subject = "leadership.g1.d.grant" },
		"bytes":    func(r *journal.Record) { r.Raw[4999] ^= 1 },
	} {
		other := *r
		other.Raw = []byte(string(r.Raw))
		change(&other)
		require.NotEqual(t, seal.Leaf(r), seal.Leaf(&other), name)
	}
}

const goldenKey = "PRIVATE+KEY+journald/j-1+2e0728b4+AQABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"

func TestGoldenNote(t *testing.T) {
	key, err := seal.ParseKey(goldenKey)
	require.NoError(t, err)
	tree := seal.NewTree(nil)
	for n := uint64(1); n <= 1000; n++ {
		tree.Append(seal.Leaf(sampleRecord(n)))
	}
	signed, err := key.Sign(seal.Checkpoint{Size: 1000, Root: tree.Root(), View: "5feceb66"})
	require.NoError(t, err)
	require.Equal(t, `journald/j-1
1000
Q0veN8Q8LcivcPfybpSLi6M3det9lWQ+kx5Uzgxp3To=
view 5feceb66

— journald/j-1 LgcotJnaqBQ82VyZFJpSILtTcLCt8RnjGQZMkq+sg3xau9NRF5NNbnMgmmNZwgUkuqnUNRAi8cU5Z9iI3Y0xhYAv1Qc=
`, string(signed))
	require.Equal(t, "journald/j-1+2e0728b4+AQOhB7/zzhC+HXDdGOdLwJln5NYwm6UNXx3chmQSVTG4", key.Verifier())
}

func TestVectorInTheManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/guides/audit.md")
	require.NoError(t, err)
	vector := regexp.MustCompile(`(\{"sequence".*\n)\n(.*)\n\n(.*)\n\n((?s:.*?)— .*\n)`).FindStringSubmatch(string(page))
	line, hashed, key, note := vector[1], vector[2], vector[3], vector[4]

	var file strings.Builder
	require.NoError(t, export.NewWriter(&file, export.Options{Last: 1}).Write([]journal.Record{
		journal.NewRecord(1, sampleRecord(1).Time, sampleRecord(1).Subject, sampleRecord(1).Raw),
	}))
	require.Contains(t, file.String(), line)
	c, err := seal.Open([]byte(note), key)
	require.NoError(t, err)
	require.True(t, strings.HasPrefix(note, c.Text()+"\n"))
	require.Equal(t, seal.Leaf(sampleRecord(1)), c.Root)
	require.Equal(t, tlog.RecordHash([]byte(strings.ReplaceAll(hashed, `\n`, "\n"))), c.Root)
}
