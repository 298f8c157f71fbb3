package network_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestCertificatesBetweenControllers checks the forecast for two controllers that connect
// to each other with TLS. The expectations were observed with Kafka 4.3.1.
func TestCertificatesBetweenControllers(t *testing.T) {
	const (
		requireClientAuth = "ssl.client.auth=required\n"
		superUsers        = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n" +
			"super.users="
	)
	serverOnly := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	serverAndClient := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}

	// A certificate without faults is valid for one more hour, which doctor warns about.
	const expiresSoon = "expires on"

	tests := []struct {
		name          string
		cert          certificateSpec
		settings      string // added to both configuration files
		wantPreflight string // part of a finding; empty if the controllers will start
		wantDoctor    string // part of a finding; empty if the certificate is not at fault
	}{
		{
			name:       "unrestricted key usage",
			cert:       certificateSpec{host: "kafka"},
			settings:   requireClientAuth,
			wantDoctor: expiresSoon,
		},
		{
			name:       "server certificate without client authentication",
			cert:       certificateSpec{host: "kafka", usage: serverOnly},
			wantDoctor: expiresSoon,
		},
		{
			name:          "server certificate with required client authentication",
			cert:          certificateSpec{host: "kafka", usage: serverOnly},
			settings:      requireClientAuth,
			wantPreflight: "incompatible key usage",
			wantDoctor:    "incompatible key usage",
		},
		{
			name:       "server and client certificate",
			cert:       certificateSpec{host: "kafka", usage: serverAndClient},
			settings:   requireClientAuth,
			wantDoctor: expiresSoon,
		},
		{
			name:          "server certificate with requested client authentication",
			cert:          certificateSpec{host: "kafka", usage: serverOnly},
			settings:      "ssl.client.auth=requested\n",
			wantPreflight: "incompatible key usage",
			wantDoctor:    "incompatible key usage",
		},
		{
			name:          "expired certificate",
			cert:          certificateSpec{host: "kafka", isExpired: true},
			wantPreflight: "has expired",
			wantDoctor:    "expired on",
		},
		{
			name:          "wrong host name",
			cert:          certificateSpec{host: "kafka.example.com"},
			wantPreflight: "does not match the host kafka, which node 1 connects to",
			wantDoctor:    "does not match the host kafka, which node 1 connects to",
		},
		{
			name:       "wrong host name without host name verification",
			cert:       certificateSpec{host: "kafka.example.com"},
			settings:   "ssl.endpoint.identification.algorithm=\n",
			wantDoctor: expiresSoon,
		},
		{
			name:       "matching super user",
			cert:       certificateSpec{host: "kafka"},
			settings:   requireClientAuth + superUsers + "User:CN=kafka,OU=Ops,O=Acme\n",
			wantDoctor: expiresSoon,
		},
		{
			name:          "super user with spaces",
			cert:          certificateSpec{host: "kafka"},
			settings:      requireClientAuth + superUsers + "User:CN=kafka, OU=Ops, O=Acme\n",
			wantPreflight: "will deny requests from node 2 (principal User:CN=kafka,OU=Ops,O=Acme)",
		},
		{
			name:          "super user without client authentication",
			cert:          certificateSpec{host: "kafka"},
			settings:      superUsers + "User:CN=kafka,OU=Ops,O=Acme\n",
			wantPreflight: "will deny requests from node 2 (principal User:ANONYMOUS)",
		},
		{
			name: "principal mapping rules",
			cert: certificateSpec{host: "kafka"},
			settings: requireClientAuth + "ssl.principal.mapping.rules=RULE:^CN=(.*?),.*$/$1/\n" +
				superUsers + "User:kafka\n",
			wantDoctor: expiresSoon,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := newTLSControllers(t, test.cert, test.settings)

			report := check.Run(cluster, start.ClusterChecks())
			wantOK := test.wantPreflight == ""
			if report.OK() != wantOK {
				t.Errorf("preflight: OK() = %t, want %t; findings: %+v", report.OK(), wantOK, report.Findings)
			}
			if !wantOK && !hasFindingWithText(report, test.wantPreflight) {
				t.Errorf("preflight: findings = %+v, want one with %q", report.Findings, test.wantPreflight)
			}

			if test.wantDoctor == "" {
				return
			}

			// Doctor must also find the fault while the nodes are still running.
			cluster.Time = time.Now()
			for _, node := range cluster.Nodes {
				node.Ready = true
			}
			report = check.Run(cluster, health.Checks())
			if !hasFindingWithText(report, test.wantDoctor) {
				t.Errorf("doctor: findings = %+v, want one with %q", report.Findings, test.wantDoctor)
			}
		})
	}
}

// hasFindingWithText reports whether the message or evidence of a finding contains text.
func hasFindingWithText(report *check.Report, text string) bool {
	return slices.ContainsFunc(report.Findings, func(f finding.Finding) bool {
		return strings.Contains(f.MessageWithEvidence(), text)
	})
}

// tlsControllerConfig is a format whose arguments are the node ID and the directory with all files.
const tlsControllerConfig = `process.roles=controller
node.id=%[1]d
listeners=CONTROLLER://:909%[1]d
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:SSL
controller.quorum.voters=1@kafka:9091,2@kafka:9092
log.dirs=%[2]s/d%[1]d
ssl.keystore.type=PEM
ssl.keystore.location=%[2]s/node.pem
ssl.truststore.type=PEM
ssl.truststore.location=%[2]s/ca.pem
`

// newTLSControllers returns the facts about two formatted controllers that share one
// certificate. settings is appended to their configuration files.
func newTLSControllers(t *testing.T, cert certificateSpec, settings string) *facts.Cluster {
	t.Helper()

	keystore, truststore := newPEMStores(t, cert)
	files := fstest.MapFS{"node.pem": {Data: keystore}, "ca.pem": {Data: truststore}}

	for i, directoryID := range []string{"AAAAAAAAQACAAAAAAAAAAg", "BBBBBBBBBBBBBBBBBBBBBA"} {
		nodeID := i + 1
		meta := fmt.Sprintf("version=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\nnode.id=%d\ndirectory.id=%s\n",
			nodeID, directoryID)
		files[fmt.Sprintf("d%d/meta.properties", nodeID)] = &fstest.MapFile{Data: []byte(meta)}
	}
	root := t.TempDir()
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}

	set := &source.Set{}
	for _, nodeID := range []int{1, 2} {
		text := fmt.Sprintf(tlsControllerConfig, nodeID, root) + settings
		options := config.Options{File: fmt.Sprintf("d%d.properties", nodeID), Release: release.V4_3, Disk: fsx.OS{}}
		set.Nodes = append(set.Nodes, facts.ParseConfig([]byte(text), options).AsSet().Nodes...)
	}
	needs := collect.Needs{
		Kinds:        start.ClusterChecks().Needs() &^ facts.KindNetwork,
		Version:      facts.Observe(release.V4_3),
		UsesJAASFile: facts.Observe(false),
	}
	return collect.Collect(t.Context(), set, needs).Clusters[0]
}

// certificateSpec describes the certificate of a node.
type certificateSpec struct {
	host      string
	usage     []x509.ExtKeyUsage // nil allows every usage
	isExpired bool
}

// newPEMStores returns a keystore with a node's key and certificate, and a truststore with
// the certificate of the authority that signed it. For simplicity, both use the same key.
func newPEMStores(t *testing.T, spec certificateSpec) (keystore, truststore []byte) {
	t.Helper()

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}

	authority := certificateTemplate("CA")
	authority.IsCA = true
	authority.BasicConstraintsValid = true

	node := certificateTemplate(spec.host)
	node.ExtKeyUsage = spec.usage
	if spec.isExpired {
		node.NotAfter = time.Now().Add(-time.Hour)
	}

	sign := func(template *x509.Certificate) []byte {
		der, err := x509.CreateCertificate(rand.Reader, template, authority, &key.PublicKey, key)
		if err != nil {
			t.Fatal(err)
		}
		return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	}
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
	return append(keyPEM, sign(node)...), sign(authority)
}

// certificateTemplate returns a certificate for name that expires in one hour.
func certificateTemplate(name string) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{CommonName: name, OrganizationalUnit: []string{"Ops"}, Organization: []string{"Acme"}},
		NotBefore:    time.Now().Add(-2 * time.Hour),
		NotAfter:     time.Now().Add(time.Hour),
		DNSNames:     []string{name},
	}
}
