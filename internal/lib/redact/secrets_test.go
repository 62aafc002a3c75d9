package redact_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/redact"
)

func TestTokens(t *testing.T) {
	line := strings.Repeat("Ab+/", 16) + "\n"
	begin, end := "-----BEGIN RSA PRIVATE KEY-----\n", "-----END RSA PRIVATE KEY-----"
	for text, want := range map[string]string{
		"+ T=ljt_a-b_cdefgh\n+ exit 1":                          "+ T=***\n+ exit 1",
		`{"out":"a\nljt_abcdefgh"}`:                             `{"out":"a\n***"}`,
		"got eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJhIn0.c2ln-_, 401":  "got ***, 401",
		"cut: eyJhbGciOiJIUzI1NiJ9.eyJzd":                       "cut: ***",
		"key:\n" + begin + line + "AB==\n" + end + "\nfailed":   "key:\n***\nfailed",
		"without its end\n" + begin + line:                      "without its end\n***",
		line + line + "AB==\n" + end + "\nwithout its start":    "***\nwithout its start",
		"log: " + line + "log: AB==\nlog: " + end:               "***",
		"PRIVATE+KEY+alice+1a2b3c4d+AbC+/= is no path":          "*** is no path",
		"client-key-data: LS0tLS1CRUdJTiBSU0E=":                 "client-key-data: ***",
		"seed SU" + strings.Repeat("A2", 28):                    "seed ***",
		"ghp_" + strings.Repeat("a", 36):                        "***",
		"token: rotated, SAN missing, see ljt_ and keyJunction": "token: rotated, SAN missing, see ljt_ and keyJunction",
	} {
		require.Equal(t, want, redact.Tokens(text))
		require.Equal(t, want, redact.Tokens(want), "a second call changes nothing")
	}
}

func TestPasswordsInOutput(t *testing.T) {
	for text, want := range map[string]string{
		"+ curl -sf -u admin:secret http://a/":    "+ curl -sf -u *** http://a/",
		"+ curl -sfu 'admin:secret secret' a":     "+ curl -sfu *** a",
		"curl --user=admin:secret a":              "curl --user=*** a",
		"+ mysql -h db -phunter2 -e 'select 1'":   "+ mysql -h db -p*** -e 'select 1'",
		"mysqladmin -p'secret secret' ping":       "mysqladmin -p*** ping",
		"redis-cli -p 6379 -a secret ping":        "redis-cli -p 6379 -a *** ping",
		"sshpass -p secret ssh -p 22 a":           "sshpass -p *** ssh -p 22 a",
		"ldapsearch -x -w secret":                 "ldapsearch -x -w ***",
		"sqlcmd -S db -P secret":                  "sqlcmd -S db -P ***",
		"+ DB_PASS=secret REDISCLI_AUTH=secret x": "+ DB_PASS=*** REDISCLI_AUTH=*** x",
		"openssl rsa -passin pass:secret":         "openssl rsa -passin pass:***",
		`{"password":"a\"secret","port":1}`:       `{"password":***,"port":1}`,
		`"{\"token\":\"a secret\"}"`:              `"{\"token\":***}"`,
		"<password>a secret</password>":           "<password>***</password>",
		"ALTER USER a IDENTIFIED BY 'a secret';":  "ALTER USER a IDENTIFIED BY ***;",
		"< Set-Cookie: id=secret; Path=/\nnext":   "< Set-Cookie: ***\nnext",
		"Authorization: Token secret":             "Authorization: Token ***",
		"Authorization: Basic YTpi":               "Authorization: Basic ***",
	} {
		require.Equal(t, want, redact.Secrets(text))
		require.Equal(t, want, redact.Secrets(want), "a second call changes nothing")
	}
}

func TestOrdinaryOutputStays(t *testing.T) {
	for _, text := range []string{
		`password authentication failed for user "app"`,
		"mkdir -p /run/a; psql -p 5432 -U app; mysql --port=3306 -P 3306 --protocol tcp",
		"3 passed, bypass=1, pass: 2",
		"sort -u a; date -u +%H:%M",
		"-----BEGIN CERTIFICATE----- has expired",
	} {
		require.Equal(t, text, redact.Secrets(text))
	}
}

func TestPath(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("Key1", nil, 0o600))
	for _, path := range []string{"", "tokens", "/run/Secrets/1", "./A1", `C:\keys\a`, "secrets/oidc-secret", "Web-1.token", "Key1"} {
		require.Equal(t, path, redact.Path(path))
	}
	for _, secret := range []string{"bob:pw", "hunter2", "ljt_abcdefgh", "0b7a54c1-9e1f-4d5c-8a0e-3f2b6c9d1e77", "aB3/x+Yz="} {
		require.Equal(t, "***", redact.Path(secret), secret)
	}
}
