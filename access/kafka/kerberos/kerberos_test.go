package kerberos

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/testkit/kdc"
)

// testJVM returns a JVM that runs in dir, with a krb5.conf of the given content.
func testJVM(t *testing.T, dir, profile string) config.JVM {
	t.Helper()
	path := filepath.Join(t.TempDir(), "krb5.conf")
	writeFile(t, path, profile)
	return config.JVM{
		Properties: map[string]string{FileProperty: path},
		Dir:        dir,
		ReadFile:   os.ReadFile,
		ReadDir:    os.ReadDir,
	}
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// parseOptions parses space-separated NAME=VALUE pairs.
func parseOptions(pairs string) map[string]string {
	options := map[string]string{}
	for pair := range strings.FieldsSeq(pairs) {
		name, value, _ := strings.Cut(pair, "=")
		options[name] = value
	}
	return options
}

func keytabOf(name string) string {
	return "useKeyTab=true keyTab=" + name + ".keytab principal=" + name
}

func authenticate(ctx context.Context, jvm config.JVM, options, host string) error {
	login, err := NewLogin("kafka", parseOptions(options), jvm, os.ReadFile)
	if err == nil {
		_, _, err = login.Authenticate(ctx, host+":9092")
	}
	return err
}

// checkError fails unless want is in the message or the hint of err. An empty want means success.
func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil && want == "" {
		return
	}
	failure, ok := errors.AsType[*fault.Error](err)
	if !ok || want == "" || !strings.Contains(failure.Error()+"; "+failure.Hint, want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}

func TestSetups(t *testing.T) {
	t.Parallel()
	realm := kdc.Start(t, "kafka/localhost", "alice", "rotated")
	realm.Admin(t,
		"addprinc -randkey +requires_preauth sha2",
		"ktadd -k sha2.keytab -e aes256-sha2:normal sha2",
		"addprinc -randkey +requires_preauth camellia",
		"ktadd -k camellia.keytab -e camellia256-cts:normal camellia",
		// Two versions that are written within one second have the same timestamp.
		"ktadd -k rotated.keytab rotated",
		"ktadd -k rotated.keytab rotated")
	realm.Kinit(t, "alice", "1h")

	included := t.TempDir()
	writeFile(t, filepath.Join(included, "realm.conf"), realm.Profile)
	writeFile(t, filepath.Join(included, "a.rpmsave"), "[libdefaults]\ndefault_realm = OLD.TEST\n")
	const noLookups = "[libdefaults]\ndns_lookup_kdc = false\n"
	withSetting := func(line string) string { return "[libdefaults]\n" + line + "\n" + realm.Profile }
	const cache = "useTicketCache=true ticketCache="

	tests := []struct{ name, profile, options, host, wantErr string }{
		{name: "keytab"},
		{name: "fallback", profile: withSetting("dns_canonicalize_hostname = fallback")},
		{name: "includedir", profile: "includedir " + included + "\n" + noLookups + "[realms]\n"},
		{name: "only SHA-2 keys", options: keytabOf("sha2")},
		{name: "commas", profile: withSetting("default_tkt_enctypes = aes256-cts,aes128-cts")},
		{name: "family", profile: withSetting("default_tkt_enctypes = aes")},
		{name: "several key versions", options: keytabOf("rotated")},
		{name: "IP address", host: "127.0.0.1"},
		{name: "capitals", host: "LOCALHOST"},
		{name: "TCP", profile: withSetting("udp_preference_limit = 1")},
		{name: "ticket cache", options: cache + "FILE:alice.cache"},
		{
			name: "default cache", options: "useTicketCache=true",
			profile: withSetting("default_ccache_name = FILE:alice.cache"),
		},
		{name: "keytab after cache", options: cache + "missing " + keytabOf("alice")},

		{name: "alias", host: "alias.test", wantErr: "kafka/alias.test: the service principal does not exist"},
		{name: "keyring", options: cache + "KEYRING:persistent:0", wantErr: "kinit -c FILE:/tmp/krb5cc_0"},
		{name: "no cache", options: cache + "missing", wantErr: "kinit -c"},
		{name: "another user's cache", options: cache + "alice.cache principal=bob", wantErr: "belongs to alice@"},
		{name: "another user's keytab", options: keytabOf("alice") + " principal=bob", wantErr: "no key for bob@"},
		{name: "not a keytab", options: keytabOf("alice") + " keyTab=kdc.conf", wantErr: "is not a valid keytab"},
		{name: "no AES key", options: keytabOf("camellia"), wantErr: "has no permitted AES key"},
		{name: "no KDC", profile: noLookups + "default_realm = " + kdc.Realm, wantErr: "lists no KDC"},
		{name: "KDC proxy", profile: kdc.Profile("https://localhost/KdcProxy"), wantErr: "only a KDC proxy"},
		{name: "KDC is down", profile: kdc.Profile("127.0.0.1:1"), wantErr: "check the kdc entries"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			jvm := testJVM(t, realm.Dir, cmp.Or(test.profile, realm.Profile))
			options := cmp.Or(test.options, keytabOf("alice"))
			checkError(t, authenticate(t.Context(), jvm, options, cmp.Or(test.host, "localhost")), test.wantErr)
		})
	}

	t.Run("silent KDC", func(t *testing.T) {
		silent, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()

		jvm := testJVM(t, realm.Dir, kdc.Profile(silent.LocalAddr().String()))
		checkError(t, authenticate(ctx, jvm, keytabOf("alice"), "localhost"), "the KDC did not respond")

		// A second KDC is used without waiting for the first.
		ctx, cancel = context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		jvm = testJVM(t, realm.Dir, kdc.Profile(silent.LocalAddr().String())+realm.Profile)
		checkError(t, authenticate(ctx, jvm, keytabOf("alice"), "localhost"), "")
	})
}

func TestClientOfTrustedRealm(t *testing.T) {
	t.Parallel()
	servers := kdc.Start(t, "kafka/localhost")
	users := kdc.StartRealm(t, "USERS.TEST", "alice")
	const trust = "addprinc -pw test-only krbtgt/" + kdc.Realm + "@USERS.TEST"
	servers.Admin(t, trust)
	users.Admin(t, trust)

	// The first profile sets the default realm.
	tests := []struct{ name, profile, wantErr string }{
		{name: "default realm", profile: servers.Profile + users.Profile},
		{name: "mapped host", profile: users.Profile + servers.Profile + "[domain_realm]\nlocalhost = " + kdc.Realm},
		{name: "neither", profile: users.Profile + servers.Profile, wantErr: "[domain_realm]"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			jvm := testJVM(t, users.Dir, test.profile)
			for _, host := range []string{"127.0.0.1", "localhost"} {
				checkError(t, authenticate(t.Context(), jvm, keytabOf("alice")+"@USERS.TEST", host), test.wantErr)
			}
		})
	}
}

func TestTicketExpiresDuringCommand(t *testing.T) {
	t.Parallel()
	realm := kdc.Start(t, "kafka/localhost", "alice")
	realm.Kinit(t, "alice", "1h")
	jvm := testJVM(t, realm.Dir, realm.Profile)
	jvm.Env = func(name string) (string, bool) { return "alice.cache", name == "KRB5CCNAME" }
	login, err := NewLogin("kafka", parseOptions("useTicketCache=true"), jvm, os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}

	realm.Kinit(t, "alice", "2s")
	time.Sleep(2 * time.Second)
	_, _, err = login.Authenticate(t.Context(), "localhost:9092")
	checkError(t, err, "has expired; get a ticket with: kinit -c")

	realm.Kinit(t, "alice", "1h")
	_, _, err = login.Authenticate(t.Context(), "localhost:9092")
	checkError(t, err, "")
}

func TestOutdatedKeyDoesNotLockPrincipal(t *testing.T) {
	t.Parallel()
	realm := kdc.Start(t, "kafka/localhost", "alice")
	realm.Admin(t, "addpol -maxfailure 3 strict", "modprinc -policy strict alice", "ktadd -k new.keytab alice")
	jvm := testJVM(t, realm.Dir, realm.Profile)

	var connections sync.WaitGroup
	for range 5 {
		connections.Go(func() {
			checkError(t, authenticate(t.Context(), jvm, keytabOf("alice"), "localhost"), "the KDC rejected the key")
		})
	}
	connections.Wait()
	checkError(t, authenticate(t.Context(), jvm, keytabOf("alice")+" keyTab=new.keytab", "localhost"), "")
}

func TestCredentialsNeedPermissionsOfBothUsers(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "secret"), "marker")
	restricted := func(name string) ([]byte, error) {
		if filepath.Base(name) == "secret" {
			return nil, fs.ErrPermission
		}
		return os.ReadFile(name)
	}

	for _, options := range []string{keytabOf("alice") + " keyTab=secret", "useTicketCache=true ticketCache=secret"} {
		jvm := testJVM(t, dir, kdc.Profile("127.0.0.1:1"))
		_, err := NewLogin("kafka", parseOptions(options), jvm, restricted)
		checkError(t, err, "permission denied")

		jvm.ReadFile = restricted
		_, err = NewLogin("kafka", parseOptions(options), jvm, os.ReadFile)
		checkError(t, err, "permission denied")
	}
}

func TestProfile(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "more"), "[realms]\nA.TEST =\n{\nkdc = [::1]\n}\n")
	p, err := readProfile(testJVM(t, dir, `[libdefaults]
		# default_realm = COMMENT.TEST
		include more
		default_realm = A.TEST
		default_realm = B.TEST
		permitted_enctypes = DEFAULT, -aes128-cts +rc4
		[realms]
		A.TEST = {
			kdc = localhost:750
		}
		[domain_realm]
		a.test = A.TEST`))
	if err != nil {
		t.Fatal(err)
	}
	conf, err := p.clientConfig()
	if err != nil {
		t.Fatal(err)
	}

	got := []any{conf.LibDefaults.DefaultRealm, conf.Realms[0].KDC, conf.ResolveRealm("host.a.test")}
	want := []any{"A.TEST", []string{"[::1]:88", "localhost:750"}, "A.TEST"}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("default realm, KDCs and realm of a host = %v, want %v", got, want)
	}
	if got, want := conf.LibDefaults.DefaultTGSEnctypeIDs, []int32{18, 20, 19}; !slices.Equal(got, want) {
		t.Errorf("encryption types = %v, want %v", got, want)
	}

	_, err = readProfile(testJVM(t, dir, strings.Repeat("include more\n", maxProfileFiles)))
	checkError(t, err, "files are included")
}

func TestGuard(t *testing.T) {
	if err := guard(func() error { panic("marker") }); err == nil || hasMarker(err, "marker") {
		t.Errorf("guard returned %v, want an error without the value of the panic", err)
	}
}
