// This file checks that validate and preflight agree on the connections between nodes.

package command_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

const (
	quorumListener      = "CONTROLLER"
	replicationListener = "INTERNAL"
	scramMechanism      = "SCRAM-SHA-256"
	nodePassword        = "hunter2"
)

// A listenerSecurity describes how the nodes connect to one listener.
type listenerSecurity struct {
	protocol  string
	isMutual  bool // the listener requires a client certificate
	usesSCRAM bool // brokers use SCRAM instead of PLAIN; controllers never do
}

func (s listenerSecurity) usesTLS() bool  { return strings.HasSuffix(s.protocol, "SSL") }
func (s listenerSecurity) usesSASL() bool { return strings.HasPrefix(s.protocol, "SASL") }

var listenerSecurities = []listenerSecurity{
	{protocol: "SSL"},
	{protocol: "SSL", isMutual: true},
	{protocol: "SASL_PLAINTEXT"},
	{protocol: "SASL_SSL"},
	{protocol: "SASL_SSL", isMutual: true},
	{protocol: "SASL_SSL", usesSCRAM: true},
}

// A securedLayout is a cluster that works, with controllers 1 to 3.
type securedLayout struct {
	isCombined    bool // otherwise, nodes 4 and 5 are the brokers
	isDynamic     bool
	hasAuthorizer bool
	hasPrefixes   bool // keys have the listener's prefix wherever they can
	security      map[string]listenerSecurity
}

func drawLayout(r *rand.Rand) securedLayout {
	return securedLayout{
		isCombined:    r.IntN(2) == 0,
		isDynamic:     r.IntN(2) == 0,
		hasAuthorizer: r.IntN(2) == 0,
		hasPrefixes:   r.IntN(2) == 0,
		security: map[string]listenerSecurity{
			quorumListener:      listenerSecurities[r.IntN(len(listenerSecurities))],
			replicationListener: listenerSecurities[r.IntN(len(listenerSecurities))],
		},
	}
}

// A securedNode has the settings of one node of a layout.
type securedNode struct {
	id                     int
	isController, isBroker bool
	settings               map[string]string
}

func (n securedNode) serves(listener string) bool {
	return listener == quorumListener && n.isController || listener == replicationListener && n.isBroker
}

func (n securedNode) uses(listener string) bool { return listener == quorumListener || n.isBroker }

// override sets a key for one listener only.
func (n securedNode) override(listener, key, value string) {
	n.settings[config.ListenerPrefix(listener)+key] = value
}

func (n securedNode) replace(key, old, current string) {
	n.settings[key] = strings.ReplaceAll(n.settings[key], old, current)
}

func mechanismKey(listener string) string {
	if listener == quorumListener {
		return config.ControllerMechanismKey
	}
	return config.BrokerMechanismKey
}

// loginKey returns the key of the JAAS entry with which the node authenticates on a listener.
func (n securedNode) loginKey(listener string) string {
	return connection.LoginKey(listener, n.settings[mechanismKey(listener)])
}

func controllerAddress(id int) string { return fmt.Sprintf("127.0.0.1:%d", 29090+id) }

// nodes returns the nodes of the layout. The directory stores has the files of writeStores.
func (l securedLayout) nodes(root, stores string) []securedNode {
	var nodes []securedNode
	for id := 1; id <= 3 || id <= 5 && !l.isCombined; id++ {
		n := securedNode{id: id, isController: id <= 3, isBroker: id > 3 || l.isCombined}
		n.settings = l.baseSettings(n, root)
		for _, listener := range []string{quorumListener, replicationListener} {
			if n.uses(listener) && l.security[listener].usesTLS() {
				l.addTLS(n, listener, stores)
			}
			if n.uses(listener) && l.security[listener].usesSASL() {
				l.addSASL(n, listener)
			}
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func (l securedLayout) baseSettings(n securedNode, root string) map[string]string {
	settings := map[string]string{
		"node.id":                 fmt.Sprint(n.id),
		"log.dirs":                filepath.ToSlash(filepath.Join(root, fmt.Sprint("data", n.id))),
		config.ControllerNamesKey: quorumListener,
		config.ProtocolMapKey: fmt.Sprintf("%s:%s,%s:%s", quorumListener, l.security[quorumListener].protocol,
			replicationListener, l.security[replicationListener].protocol),
		"offsets.topic.replication.factor":         "2",
		"transaction.state.log.replication.factor": "2",
	}

	var roles, listeners []string
	if n.isBroker {
		roles = append(roles, "broker")
		listeners = append(listeners, fmt.Sprintf("%s://127.0.0.1:%d", replicationListener, 28090+n.id))
		settings[config.InterBrokerKey] = replicationListener
	}
	if n.isController {
		roles = append(roles, "controller")
		listeners = append(listeners, quorumListener+"://"+controllerAddress(n.id))
	}
	settings[config.RolesKey] = strings.Join(roles, ",")
	settings[config.ListenersKey] = strings.Join(listeners, ",")

	addresses := []any{controllerAddress(1), controllerAddress(2), controllerAddress(3)}
	if l.isDynamic {
		settings[config.BootstrapKey] = fmt.Sprintf("%s,%s,%s", addresses...)
	} else {
		settings[config.VotersKey] = fmt.Sprintf("1@%s,2@%s,3@%s", addresses...)
	}

	if l.hasAuthorizer {
		settings[config.AuthorizerKey] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
		settings[config.SuperUsersKey] = "User:kafka;User:ANONYMOUS;User:CN=node"
	}
	return settings
}

func (l securedLayout) addTLS(n securedNode, listener, stores string) {
	var prefix string
	if l.hasPrefixes {
		prefix = config.ListenerPrefix(listener)
	}
	for _, store := range []string{"keystore", "truststore"} {
		n.settings[prefix+"ssl."+store+".location"] = filepath.ToSlash(filepath.Join(stores, store))
		n.settings[prefix+"ssl."+store+".type"] = "PKCS12"
		n.settings[prefix+"ssl."+store+".password"] = nodePassword
	}
	n.settings[prefix+connection.TLSVersionsKey] = "TLSv1.3"

	// The key without a prefix would also apply to the other listener, and SASL ignores it.
	if security := l.security[listener]; security.isMutual && n.serves(listener) {
		if security.usesSASL() || l.security[quorumListener] != l.security[replicationListener] {
			prefix = config.ListenerPrefix(listener)
		}
		n.settings[prefix+connection.ClientAuthKey] = "required"
	}
}

func (l securedLayout) addSASL(n securedNode, listener string) {
	usesSCRAM := l.security[listener].usesSCRAM
	own := "PLAIN"
	if usesSCRAM && (listener == replicationListener || !n.isController) {
		own = scramMechanism
	}
	n.settings[mechanismKey(listener)] = own

	mechanisms := []string{own}
	if n.serves(listener) {
		if usesSCRAM && own != scramMechanism {
			mechanisms = append(mechanisms, scramMechanism)
		}
		key := config.EnabledMechanismsKey
		if l.hasPrefixes || l.security[quorumListener].usesSCRAM || l.security[replicationListener].usesSCRAM {
			key = config.ListenerPrefix(listener) + key
		}
		n.settings[key] = strings.Join(mechanisms, ",")
	}

	const credentials = ` required username="kafka" password="` + nodePassword + `"`
	entries := map[string]string{
		"PLAIN":        connection.PlainLoginModule + credentials + ` user_kafka="` + nodePassword + `";`,
		scramMechanism: connection.ScramLoginModule + credentials + ";",
	}
	for _, mechanism := range mechanisms {
		n.settings[connection.LoginKey(listener, mechanism)] = entries[mechanism]
	}
}

// A connectionEdit breaks one step of the connections on a listener, by changing one node that uses it.
type connectionEdit struct {
	name    string
	applies func(l securedLayout, n securedNode, listener string) bool
	apply   func(n securedNode, listener string)

	// isUncertain means that validate can only warn, because a JAAS file may exist.
	isUncertain bool
	// changesPassword means that the finding depends on the value of a password.
	changesPassword bool
}

func usesSASL(l securedLayout, _ securedNode, listener string) bool {
	return l.security[listener].usesSASL()
}

func usesPLAIN(_ securedLayout, n securedNode, listener string) bool {
	return n.settings[mechanismKey(listener)] == "PLAIN"
}

var connectionEdits = []connectionEdit{
	{
		name: "listener",
		applies: func(l securedLayout, n securedNode, listener string) bool {
			return n.serves(listener) || l.isDynamic
		},
		apply: func(n securedNode, listener string) {
			for key, value := range maps.Clone(n.settings) {
				delete(n.settings, key)
				key = strings.Replace(key, config.ListenerPrefix(listener), config.ListenerPrefix("OTHER"), 1)
				n.settings[key] = strings.ReplaceAll(value, listener, "OTHER")
			}
		},
	},
	{
		name:    "protocol",
		applies: func(_ securedLayout, n securedNode, listener string) bool { return n.uses(listener) },
		apply: func(n securedNode, listener string) {
			for _, protocol := range []string{"SSL", "SASL_SSL", "SASL_PLAINTEXT"} {
				n.replace(config.ProtocolMapKey, listener+":"+protocol, listener+":PLAINTEXT")
			}
		},
	},
	{
		name: "server's keystore",
		applies: func(l securedLayout, n securedNode, listener string) bool {
			return l.security[listener].usesTLS() && n.serves(listener)
		},
		apply: removeKeystore,
	},
	{
		name:    "TLS version",
		applies: func(l securedLayout, _ securedNode, listener string) bool { return l.security[listener].usesTLS() },
		apply:   func(n securedNode, listener string) { n.override(listener, connection.TLSVersionsKey, "TLSv1.2") },
	},
	{
		name: "client's certificate",
		applies: func(l securedLayout, n securedNode, listener string) bool {
			return l.security[listener].isMutual && !n.serves(listener) && l.hasPrefixes
		},
		apply: removeKeystore,
	},
	{
		name: "mechanism", applies: usesSASL,
		apply: func(n securedNode, listener string) {
			const other = "SCRAM-SHA-512"
			n.settings[mechanismKey(listener)] = other
			n.settings[n.loginKey(listener)] = connection.ScramLoginModule + ` required username="kafka" password="x";`
			if n.serves(listener) {
				n.override(listener, config.EnabledMechanismsKey, other)
			}
		},
	},
	{
		name: "spelling of the mechanism", applies: usesPLAIN,
		apply: func(n securedNode, listener string) {
			n.settings[mechanismKey(listener)] = "plain"
			n.override(listener, config.EnabledMechanismsKey, "plain")
		},
	},
	{
		name:    "store type",
		applies: func(l securedLayout, _ securedNode, listener string) bool { return l.security[listener].usesTLS() },
		apply:   func(n securedNode, listener string) { n.override(listener, "ssl.truststore.type", "PEM") },
	},
	{
		name:    "name of the TLS version",
		applies: func(l securedLayout, _ securedNode, listener string) bool { return l.security[listener].usesTLS() },
		apply:   func(n securedNode, listener string) { n.override(listener, "ssl.protocol", "TLS1.3") },
	},
	{
		name: "JAAS entry", applies: usesSASL, isUncertain: true,
		apply: func(n securedNode, listener string) { delete(n.settings, n.loginKey(listener)) },
	},
	{
		name: "user", applies: usesPLAIN,
		apply: func(n securedNode, listener string) {
			n.replace(n.loginKey(listener), `"kafka"`, `"other"`)
			n.replace(n.loginKey(listener), "user_kafka", "user_other")
		},
	},
	{
		name: "password", applies: usesPLAIN, changesPassword: true,
		apply: func(n securedNode, listener string) { n.replace(n.loginKey(listener), nodePassword, "hunter3") },
	},
	{
		name: "super user",
		applies: func(l securedLayout, n securedNode, listener string) bool {
			return l.hasAuthorizer && listener == quorumListener && n.isController
		},
		apply: func(n securedNode, _ string) { n.settings[config.SuperUsersKey] = "User:admin" },
	},
}

func removeKeystore(n securedNode, listener string) {
	maps.DeleteFunc(n.settings, func(key, _ string) bool {
		return strings.HasPrefix(strings.TrimPrefix(key, config.ListenerPrefix(listener)), "ssl.keystore.")
	})
}

// TestCommandsAgreeOnConnections formats the nodes of a random secured layout, and then breaks one step of
// a connection.
func TestCommandsAgreeOnConnections(t *testing.T) {
	const (
		seeds          = 40
		sampleInterval = 10
	)
	stores := writeStores(t)

	for i, edit := range connectionEdits {
		t.Run(edit.name, func(t *testing.T) {
			t.Parallel()
			isReached := false
			for seed := range seeds {
				if isReached && !sampling.IsFullSuite() {
					break // the sample ends at the first layout in which validate reports the edit
				}
				if sampling.Includes(seed, sampleInterval) {
					r := rand.New(rand.NewPCG(uint64(i), uint64(seed)))
					isReached = compareOnEdit(t, r, edit, stores) || isReached
				}
			}
			if !isReached {
				t.Error("validate never reported the edit")
			}
		})
	}
}

// compareOnEdit draws a layout to which the edit applies, and compares the commands before and after the
// edit. It reports whether validate found the failure.
func compareOnEdit(t *testing.T, r *rand.Rand, edit connectionEdit, stores string) bool {
	t.Helper()
	root := t.TempDir()

	var layout securedLayout
	var nodes []securedNode
	var edited securedNode
	var listener string
	for nodes == nil || !edited.uses(listener) || !edit.applies(layout, edited, listener) {
		layout = drawLayout(r)
		nodes = layout.nodes(root, stores)
		edited = nodes[r.IntN(len(nodes))]
		listener = []string{quorumListener, replicationListener}[r.IntN(2)]
	}

	files := writeSecuredNodes(t, root, nodes)
	formatSecuredNodes(t, layout, files)
	for _, name := range []string{"validate", "preflight"} {
		if rules := askForReport(t, name, files...).rulesWith("error", "warning"); len(rules) > 0 {
			t.Errorf("%+v: %s reports %v without an edit", layout, name, rules)
		}
	}

	edit.apply(edited, listener)
	writeSecuredNodes(t, root, nodes)
	severities := []string{"error"}
	if edit.isUncertain {
		severities = append(severities, "warning")
	}
	failures := askForReport(t, "validate", files...).rulesWith(severities...)
	preflight := askForReport(t, "preflight", files...)
	if len(failures) > 0 && preflight.rulesWith(severities...) == nil {
		t.Errorf("%+v, listener %s of node %d: validate reports %v, but preflight only %v",
			layout, listener, edited.id, failures, preflight.Findings)
	}

	if !edit.changesPassword {
		for _, n := range []securedNode{edited, nodes[r.IntN(len(nodes))]} {
			requireFindingsWithReferences(t, root, nodes, n)
		}
	}
	return len(failures) > 0
}

// requireFindingsWithReferences replaces each password of a node with a reference, one at a time.
// validate must still report everything that it reports with the literal password.
func requireFindingsWithReferences(t *testing.T, root string, nodes []securedNode, n securedNode) {
	t.Helper()
	n.settings["config.providers"] = "env"
	n.settings["config.providers.env.class"] = "org.apache.kafka.common.config.provider.EnvVarConfigProvider"
	countFindings := func() map[string]int {
		counts := map[string]int{}
		for _, f := range askForReport(t, "validate", writeSecuredNodes(t, root, nodes)...).Findings {
			counts[f.Severity+" "+f.Rule]++
		}
		return counts
	}

	want := countFindings()
	for key, value := range maps.Clone(n.settings) {
		parts := strings.Split(value, nodePassword)
		for i := 1; i < len(parts); i++ {
			n.settings[key] = strings.Join(parts[:i], nodePassword) + "${env:PASSWORD}" +
				strings.Join(parts[i:], nodePassword)
			got := countFindings()
			for name, count := range want {
				if got[name] < count {
					t.Errorf("node %d: a reference in %s hides the %s", n.id, key, name)
				}
			}
		}
		n.settings[key] = value
	}
}

// rulesWith returns the rules of the findings that have one of the severities. It omits the warning that every
// test gets for its temporary directory.
func (r startReport) rulesWith(severities ...string) []string {
	var rules []string
	for _, f := range r.Findings {
		if slices.Contains(severities, f.Severity) && f.Rule != "log-dir-in-tmp" {
			rules = append(rules, f.Rule)
		}
	}
	return rules
}

// writeSecuredNodes writes the nodes' configuration files, and returns their paths.
func writeSecuredNodes(t *testing.T, root string, nodes []securedNode) []string {
	t.Helper()
	var files []string
	for _, n := range nodes {
		var text []byte
		for _, key := range slices.Sorted(maps.Keys(n.settings)) {
			text = fmt.Appendf(text, "%s=%s\n", key, n.settings[key])
		}
		file := filepath.Join(root, fmt.Sprintf("node%d.properties", n.id))
		writeFile(t, file, text)
		files = append(files, file)
	}
	return files
}

func formatSecuredNodes(t *testing.T, l securedLayout, files []string) {
	t.Helper()
	var voters []string
	for id := 1; id <= 3; id++ {
		voters = append(voters, fmt.Sprintf("%d@%s:%s", id, controllerAddress(id), clusterid.ID{0: 1, 15: byte(id)}))
	}

	for i, file := range files {
		words := []string{"kraftctl", "format", file, "-t", "4L6g3nShT-eMCtK--X86sw", "--kafka-version", "4.3"}
		if isController := i < len(voters); isController {
			words = append(words, "--add-scram", scramMechanism+"=[name=kafka,password="+nodePassword+"]")
			if l.isDynamic {
				words = append(words, "--initial-controllers", strings.Join(voters, ","))
			}
		}
		app, _, stderr := newCapturingApp()
		if code := command.Main(words, app); code != 0 {
			t.Fatalf("%+v: format exited with %d: %s", l, code, stderr)
		}
	}
}

// writeStores returns a directory with a keystore for the subject CN=node, and a truststore that accepts it.
func writeStores(t *testing.T) string {
	t.Helper()
	must := func(data []byte, err error) []byte {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return data
	}

	key, err := ecdsa.GenerateKey(elliptic.P256(), cryptorand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{CommonName: "node"},
		IPAddresses:  []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore:    time.Now().Add(-time.Hour),
		NotAfter:     time.Now().AddDate(1, 0, 0),
	}
	der := must(x509.CreateCertificate(cryptorand.Reader, template, template, key.Public(), key))
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	encoder := pkcs12.Modern.WithIterations(1) // the commands open the stores thousands of times
	trusted := []*x509.Certificate{certificate}
	writeFile(t, filepath.Join(dir, "keystore"), must(encoder.Encode(key, certificate, nil, nodePassword)))
	writeFile(t, filepath.Join(dir, "truststore"), must(encoder.EncodeTrustStore(trusted, nodePassword)))
	return dir
}
