package journal_test

import (
	"strings"
	"testing"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// FuzzDecode checks that Decode does not panic, that encoding an accepted event
// gives an equal one, and that no member is lost.
func FuzzDecode(f *testing.F) {
	for _, kind := range journal.Kinds() {
		e := sample(kind)
		text, err := e.Encode()
		require.NoError(f, err)
		f.Add(text)
		f.Add([]byte(strings.Replace(string(text), `"data":{`, `"x":[1e400,{"a":"\u2028"}],"data":{"y":{"z":null},`, 1)))
	}
	f.Add([]byte(`{"type":"leadership.confirm.v1","data":{"session":7},"subject":"g/c"}`))
	f.Add([]byte("this is not JSON {{{"))
	var decoder journal.Decoder
	f.Fuzz(func(t *testing.T, text []byte) {
		e, err := journal.Decode(text)
		r := journal.NewRecord(1, at(0), "leadership.g._.raw", text)
		require.Error(t, r.Err, "no event belongs on that subject")
		requireDecoderEqual(t, &decoder, r)
		requireSameWithSpace(t, text)
		if err != nil {
			require.ErrorIs(t, err, journal.ErrInvalid)
			require.NotEmpty(t, fieldErrors(err))
			return
		}
		requireDecoderEqual(t, &decoder, journal.NewRecord(1, at(0), e.Subject(), text))
		require.NoError(t, e.Validate())
		require.Regexp(t, subjects, e.Subject())
		once, err := e.Encode()
		require.NoError(t, err)
		if len(once) > journal.MaxSize {
			return // escapes may become longer
		}
		read, err := journal.Decode(once)
		require.NoError(t, err)
		twice, err := read.Encode()
		require.NoError(t, err)
		require.Equal(t, string(once), string(twice))
		requireNothingLost(t, e, text, once)
	})
}

// requireDecoderEqual checks that a decoder returns the same record, with a new
// and with a cached subject.
func requireDecoderEqual(t *testing.T, decoder *journal.Decoder, r journal.Record) {
	t.Helper()
	for range 2 {
		again := journal.Record{Sequence: r.Sequence, Time: r.Time, Raw: r.Raw}
		decoder.Read(&again, []byte(r.Subject))
		require.Equal(t, r, again)
	}
}

// requireNothingLost fails if a member of the envelope or the data was read and
// is not written. Zero values may be omitted: null, false, 0, "", {} and [].
func requireNothingLost(t *testing.T, e journal.Event, read, written []byte) {
	t.Helper()
	before, after := map[string]jsontext.Value{}, map[string]jsontext.Value{}
	require.NoError(t, json.Unmarshal(read, &before))
	require.NoError(t, json.Unmarshal(written, &after))
	for name := range before {
		if name != "time" || !e.Time.IsZero() {
			require.Contains(t, after, name)
		}
	}
	dataBefore, dataAfter := map[string]jsontext.Value{}, map[string]jsontext.Value{}
	require.NoError(t, json.Unmarshal(before["data"], &dataBefore))
	require.NoError(t, json.Unmarshal(after["data"], &dataAfter))
	for name, value := range dataBefore {
		if !isZero(value) {
			require.Contains(t, dataAfter, name)
		}
	}
}

func isZero(v jsontext.Value) bool {
	text := string(v)
	switch v.Kind() {
	case jsontext.KindNull, jsontext.KindFalse:
		return true
	case jsontext.KindNumber:
		return strings.Trim(text, "-0.eE+") == ""
	case jsontext.KindString:
		return text == `""` || text == `"0s"` || strings.HasPrefix(text, `"0001-01-01`) || strings.Trim(text, `"+-.0hmsnuµμ`) == ""
	case jsontext.KindBeginObject, jsontext.KindBeginArray:
		return strings.Trim(text, "{}[] \t\r\n") == ""
	}
	return false
}

// FuzzDecodeData checks that DecodeData does not panic, and that encoding and
// decoding accepted data gives equal data, with and without unknown members.
func FuzzDecodeData(f *testing.F) {
	for _, kind := range journal.Kinds() {
		e := sample(kind)
		text, err := json.Marshal(e.Data)
		require.NoError(f, err)
		f.Add(kind, text)
		f.Add(kind, []byte(`{"policy":{"x":1},"targets":[{"y":2}],"entry":{"z":3},"lock":{"z":3},"ready":false,`+
			`"until":"2026-08-01T10:00:00+02:00"}`))
	}
	f.Add("grnt", []byte(`{}`))
	f.Fuzz(func(t *testing.T, kind string, text []byte) {
		data, err := journal.DecodeData(kind, text)
		_, strictly := journal.DecodeData(kind, text, json.RejectUnknownMembers(true))
		if err != nil {
			require.ErrorIs(t, err, journal.ErrInvalid)
			require.Error(t, strictly)
			return
		}
		require.Equal(t, kind, data.Kind())
		once, err := json.Marshal(data, json.Deterministic(true))
		require.NoError(t, err)
		read, err := journal.DecodeData(kind, once)
		require.NoError(t, err)
		twice, err := json.Marshal(read, json.Deterministic(true))
		require.NoError(t, err)
		require.Equal(t, string(once), string(twice))
		_, again := journal.DecodeData(kind, once, json.RejectUnknownMembers(true))
		require.Equal(t, strictly == nil, again == nil, "%v / %v", strictly, again)
	})
}
