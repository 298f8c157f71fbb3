// Package kdc runs a real MIT Kerberos KDC on the loopback interface, without root's permissions
// and without DNS lookups. The script .ci/kerberos obtains the programs.
package kdc

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Realm is the realm of the KDC that [Start] runs.
const Realm = "KRAFTCTL.TEST"

// KDC is a running key distribution center.
type KDC struct {
	Dir     string // holds krb5.conf, the keytabs and the ticket caches
	Profile string // the content of krb5.conf
}

// Profile returns a krb5.conf for a KDC at address.
func Profile(address string) string {
	return fmt.Sprintf(`[libdefaults]
default_realm = %[1]s
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
rdns = false
[realms]
%[1]s = {
kdc = %[2]s
}
`, Realm, address)
}

const serverProfile = `[realms]
%[1]s = {
kdc_listen = %[2]s
kdc_tcp_listen = %[2]s
database_name = %[3]s/database
key_stash_file = %[3]s/stash
}
[logging]
default = FILE:%[3]s/kdc.log
`

// Start runs a KDC until the test ends. The key of each principal, NAME or NAME/HOST, is in
// NAME.keytab. Start skips the test if MIT Kerberos is not installed.
func Start(t *testing.T, principals ...string) *KDC {
	t.Helper()
	return StartRealm(t, Realm, principals...)
}

// StartRealm is like [Start], but for any realm.
func StartRealm(t *testing.T, realm string, principals ...string) *KDC {
	t.Helper()
	for _, program := range []string{"krb5kdc", "kdb5_util", "kadmin.local", "kinit"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not on PATH; see .ci/kerberos", program)
		}
	}

	// The port stays reserved until just before the KDC starts.
	reservation, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer reservation.Close()
	address := reservation.Addr().String()

	k := &KDC{Dir: t.TempDir(), Profile: strings.ReplaceAll(Profile(address), Realm, realm)}
	files := map[string]string{"krb5.conf": k.Profile, "kdc.conf": fmt.Sprintf(serverProfile, realm, address, k.Dir)}
	for name, content := range files {
		if err := os.WriteFile(k.Path(name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	k.run(t, "kdb5_util", "create", "-s", "-P", "test-only")
	for _, principal := range principals {
		name, _, _ := strings.Cut(principal, "/")
		k.Admin(t, "addprinc -randkey +requires_preauth "+principal, "ktadd -k "+name+".keytab "+principal)
	}

	_ = reservation.Close() // if this fails, so does the KDC
	server := k.command(t, "krb5kdc", "-n")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test kills the process
	k.waitUntilReady(t)
	return k
}

func (k *KDC) waitUntilReady(t *testing.T) {
	t.Helper()
	var log []byte
	for range 1500 {
		log, _ = os.ReadFile(k.Path("kdc.log")) // may not exist yet
		if strings.Contains(string(log), "commencing operation") {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
	t.Fatalf("the KDC did not start:\n%s", log)
}

// Path returns the path of a file in k.Dir.
func (k *KDC) Path(name string) string { return filepath.Join(k.Dir, name) }

// Admin runs kadmin commands in k.Dir.
func (k *KDC) Admin(t *testing.T, commands ...string) {
	t.Helper()
	for _, command := range commands {
		k.run(t, "kadmin.local", strings.Fields("-p admin "+command)...)
	}
}

// Kinit writes a ticket with a lifetime such as "1h" to NAME.cache.
func (k *KDC) Kinit(t *testing.T, name, lifetime string) {
	t.Helper()
	k.run(t, "kinit", "-k", "-t", name+".keytab", "-c", "FILE:"+k.Path(name+".cache"), "-l", lifetime, name)
}

func (k *KDC) run(t *testing.T, program string, args ...string) {
	t.Helper()
	if output, err := k.command(t, program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", program, args, err, output)
	}
}

func (k *KDC) command(t *testing.T, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = k.Dir
	cmd.Env = []string{"KRB5_CONFIG=" + k.Path("krb5.conf"), "KRB5_KDC_PROFILE=" + k.Path("kdc.conf")}
	return cmd
}
