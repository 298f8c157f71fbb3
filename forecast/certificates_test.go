package forecast_test

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestCertificatesBetweenControllers has two controllers that talk with TLS. Kafka 4.3.1 did in each case what is wanted here.
func TestCertificatesBetweenControllers(t *testing.T) {
	const (
		required   = "ssl.client.auth=required\n"
		authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users="
		serverOnly = x509.ExtKeyUsageServerAuth
	)
	for _, test := range []struct {
		name, host string
		hours      time.Duration
		use        []x509.ExtKeyUsage
		more, want string
	}{
		{"certificates for everything", "kafka", 1, nil, required, ""},
		{"certificates of servers", "kafka", 1, []x509.ExtKeyUsage{serverOnly}, "", ""},
		{"certificates of servers where clients need one", "kafka", 1, []x509.ExtKeyUsage{serverOnly}, required, "incompatible key usage"},
		{"certificates for both", "kafka", 1, []x509.ExtKeyUsage{serverOnly, x509.ExtKeyUsageClientAuth}, required, ""},
		{"certificates of servers where clients may show one", "kafka", 1, []x509.ExtKeyUsage{serverOnly}, "ssl.client.auth=requested\n", "incompatible key usage"},
		{"old certificates", "kafka", -1, nil, "", "has expired"},
		{"another name", "kafka.example.com", 1, nil, "", "does not match the host kafka, which node 1 connects to"},
		{"another name that nobody checks", "kafka.example.com", 1, nil, "ssl.endpoint.identification.algorithm=\n", ""},
		{"the right super user", "kafka", 1, nil, required + authorizer + "User:CN=kafka,OU=Ops,O=Acme\n", ""},
		{"a super user with blanks", "kafka", 1, nil, required + authorizer + "User:CN=kafka, OU=Ops, O=Acme\n", "will deny requests from node 2 (principal User:CN=kafka,OU=Ops,O=Acme)"},
		{"a super user whom nobody asks for a certificate", "kafka", 1, nil, authorizer + "User:CN=kafka,OU=Ops,O=Acme\n", "will deny requests from node 2 (principal User:ANONYMOUS)"},
		{"rules for the names of users", "kafka", 1, nil, required + "ssl.principal.mapping.rules=RULE:^CN=(.*?),.*$/$1/\n" + authorizer + "User:kafka\n", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			node, authority := certificates(t, test.host, test.hours*time.Hour, test.use)
			files := fstest.MapFS{"node.pem": node, "ca.pem": authority}
			var configs []*collect.Config
			for id := 1; id <= 2; id++ {
				dir := fmt.Sprintf("d%d", id)
				files[dir+"/meta.properties"] = &fstest.MapFile{Data: fmt.Appendf(nil, "version=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\nnode.id=%d\ndirectory.id=%s\n", id, strings.Repeat("AB"[id-1:id], 21)+"A")}
				text := fmt.Sprintf("process.roles=controller\nnode.id=%d\nlisteners=CONTROLLER://:909%[1]d\ncontroller.listener.names=CONTROLLER\n"+
					"listener.security.protocol.map=CONTROLLER:SSL\ncontroller.quorum.voters=1@kafka:9091,2@kafka:9092\nlog.dirs=/%s\n"+
					"ssl.keystore.type=PEM\nssl.keystore.location=/node.pem\nssl.truststore.type=PEM\nssl.truststore.location=/ca.pem\n%s", id, dir, test.more)
				options := config.Options{File: dir + ".properties", Release: release.V4_3, Disk: memory{files: files}}
				configs = append(configs, collect.ParseConfig([]byte(text), options))
			}
			cluster := collectFacts(release.V4_3, configs...)
			r := forecast.Run(cluster, forecast.Preflight)
			says := func(r *forecast.Report, what string) bool {
				return slices.ContainsFunc(r.Findings, func(f finding.Finding) bool { return strings.Contains(f.MessageWithEvidence(), what) })
			}
			if r.OK() != (test.want == "") || test.want != "" && !says(r, test.want) {
				t.Errorf("want %q, got %+v", test.want, r.Findings)
			}
			want := cmp.Or(test.want, "expires on")
			if test.hours < 0 {
				want = "expired on"
			}
			if strings.Contains(want, "will deny") {
				return // that is no fault of the certificates
			}
			cluster.Time = time.Now()
			for _, running := range cluster.Nodes {
				running.Ready = true
			}
			if of := forecast.Run(cluster, forecast.Doctor); !says(of, want) {
				t.Errorf("want %q of the certificates alone, got %+v", want, of.Findings)
			}
		})
	}
}

// certificates returns a node's key with its certificate, and the certificate of the authority that signed it.
func certificates(t *testing.T, host string, rest time.Duration, use []x509.ExtKeyUsage) (node, authority *fstest.MapFile) {
	of := func(name string) *x509.Certificate {
		return &x509.Certificate{
			SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name, OrganizationalUnit: []string{"Ops"}, Organization: []string{"Acme"}},
			NotBefore: time.Now().Add(-2 * time.Hour), NotAfter: time.Now().Add(time.Hour), DNSNames: []string{name},
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	ca, own := of("CA"), of(host)
	ca.IsCA, ca.BasicConstraintsValid, own.ExtKeyUsage, own.NotAfter = true, true, use, time.Now().Add(rest)
	var texts [2][]byte
	for i, cert := range []*x509.Certificate{own, ca} {
		der, err := x509.CreateCertificate(rand.Reader, cert, ca, &key.PublicKey, key)
		if err != nil {
			t.Fatal(err)
		}
		texts[i] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	}
	return &fstest.MapFile{Data: append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), texts[0]...)}, &fstest.MapFile{Data: texts[1]}
}
