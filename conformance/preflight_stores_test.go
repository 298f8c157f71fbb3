//go:build conformance

package conformance

import (
	"cmp"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// storesPrelude creates a CA, and a key with its certificate. The function issue takes further options
// for the signature, pack creates store with OpenSSL, and peer creates the keystore of another node.
const storesPrelude = `set -e
kt() { keytool -J-XX:TieredStopAtLevel=1 -noprompt -storepass "$PASSWORD" -keystore store "$@"; }
authority() { name=$1; shift; openssl req -x509 -nodes -keyout $name.key -out $name.crt -subj /CN=$name -days 99 "$@"; }
request() { openssl req -new -nodes -keyout node.key -out node.csr -subj /CN=node "$@"; }
issue() { openssl x509 -req -in node.csr -CA ca.crt -CAkey ca.key -days 99 -extfile san -out node.crt "$@"; }
pack() { openssl pkcs12 -export -inkey node.key -in node.crt -name node -passout "pass:$PASSWORD" -out store "$@"; }
trust() { kt -importcert -alias $1 -file $1.crt; }
peer() { request -newkey rsa:2048; issue; pack -out keys; }
echo subjectAltName=IP:127.0.0.1 > san
authority ca -newkey rsa:2048
request -newkey rsa:2048
issue
`

// A storeOutcome is what Kafka and preflight do with a store.
type storeOutcome int

const (
	storeWorks      storeOutcome = iota // Kafka starts, and preflight has checked the store
	storeNotChecked                     // Kafka starts, and preflight lists the certificate as not checked
	storeFails                          // Kafka exits, and preflight predicts that
)

// storeCases has scripts that create the file store, which is the truststore. It is also the
// keystore, unless the script creates the file keys. Java trusts the certificate of a key in its truststore.
var storeCases = []struct {
	name, script string
	storeType    string // empty for Kafka's default
	clientAuth   string // empty for "required"
	want         storeOutcome
}{
	{name: "imported CA", script: "pack; trust ca; peer"},
	{name: "own certificate", script: "pack", clientAuth: "none"},
	{name: "own certificate as a client", script: "pack", want: storeFails},
	{name: "CA only in the chain", script: "pack -certfile ca.crt; peer", want: storeFails},
	{name: "another CA", script: "authority other -newkey rsa:2048; pack; trust other; peer", want: storeFails},
	{name: "CA before the key", script: "pack -out key.p12; trust ca; " +
		`kt -importkeystore -srckeystore key.p12 -srcstorepass "$PASSWORD"`},
	{name: "unrelated expired certificate", script: "pack; trust ca; " +
		"kt -keystore old -genkeypair -alias old -keyalg EC -dname CN=old -startdate -9d -validity 1; " +
		"kt -keystore old -exportcert -alias old -file old.crt; trust old"},
	{name: "negative serial number", script: "issue -set_serial -5; pack; trust ca"},
	{
		name:   "two keys",
		script: "pack; trust ca; kt -genkeypair -alias second -keyalg EC -dname CN=b -ext SAN=ip:127.0.0.1",
		want:   storeNotChecked,
	},
	{
		name:   "no MAC",
		script: "authority node -newkey rsa:2048 -addext subjectAltName=IP:127.0.0.1; pack -nomac",
		want:   storeNotChecked,
	},
	{name: "RSA-PSS key", script: "request -newkey rsa-pss; issue; pack; trust ca", want: storeNotChecked},
	{name: "RSA-PSS authority", script: "authority ca -newkey rsa-pss; issue; pack; trust ca", want: storeNotChecked},
	{name: "SHA-1 signature", script: "issue -sha1; pack; trust ca", want: storeNotChecked},
	{name: "JCEKS", script: jceksScript, storeType: "JCEKS", want: storeNotChecked},
	{name: "JCEKS without its type", script: jceksScript, want: storeFails},
	{name: "misspelled type", script: "pack; trust ca", storeType: "P12", want: storeFails},
	{name: "truncated file", script: "pack; trust ca; head -c 2000 store > part; mv part store", want: storeFails},
	{name: "wrong password", script: "PASSWORD=another; pack; trust ca", want: storeFails},
}

const jceksScript = `pack -out key.p12; kt -importkeystore -srckeystore key.p12 -srcstorepass "$PASSWORD" ` +
	"-deststoretype JCEKS; kt -importcert -storetype JCEKS -alias ca -file ca.crt"

// TestStoresOfJava compares preflight with Kafka on key stores that Go reads differently, or not at all.
// A broker tests its inter-broker listener at startup by connecting to itself, so it starts only if Java
// can read the store and trusts the node's certificate.
func TestStoresOfJava(t *testing.T) {
	beginParallel(t)
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("openssl is not installed")
	}
	k := fetchKafka(t, newestVersion)

	for _, tt := range sample(1, storeCases) {
		t.Run(tt.name, func(t *testing.T) {
			n := newNode(t, k, 1, combinedRoles)
			script := "PASSWORD=" + storePassword + "\n" + storesPrelude + tt.script
			runCommand(t, n.dir, "sh", "-c", script).mustSucceed(t, "creating the store")

			n.set("listener.security.protocol.map", "PLAINTEXT:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
			n.set("ssl.client.auth", cmp.Or(tt.clientAuth, "required"))
			for _, kind := range []string{"ssl.keystore", "ssl.truststore"} {
				n.set(kind+".location", filepath.Join(n.dir, "store"))
				n.set(kind+".password", storePassword)
				if tt.storeType != "" {
					n.set(kind+".type", tt.storeType)
				}
			}
			if keys := filepath.Join(n.dir, "keys"); exists(keys) {
				n.set("ssl.keystore.location", keys)
			}
			staticQuorum(t, n)
			n.format(t)

			if tt.want == storeFails {
				checkRefusal(t, n, predictRefusal(t, n))
				return
			}
			got := runCommand(t, n.dir, kraftctl(t), "preflight", n.conf)
			isNotChecked := strings.Contains(got.stdout, "not checked: the certificate")
			hasFinding := got.code != 0 || strings.Contains(got.stdout, "[certificate-invalid]")
			if wantNotChecked := tt.want == storeNotChecked; hasFinding || isNotChecked != wantNotChecked {
				t.Errorf("preflight: want no finding, and not checked = %t, got %v", wantNotChecked, got)
			}

			n.start(t)
			eventually(t, "the node has started or exited", func() error {
				if !n.logContains("Kafka Server started") && !n.proc.hasExited() {
					return errors.New("still starting")
				}
				return nil
			})
			if n.proc.hasExited() {
				t.Error("Kafka has exited")
			}
		})
	}
}
