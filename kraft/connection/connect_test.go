package connection

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// combinedNode is the start of most configurations. Later lines override earlier ones.
const combinedNode = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@c1:9093
controller.listener.names=CTL
inter.broker.listener.name=INT
listeners=INT://c1:9092,CTL://c1:9093
listener.security.protocol.map=INT:PLAINTEXT,CTL:PLAINTEXT
`

// Lines that secure the controller listener.
const (
	prefix   = "listener.name.ctl."
	plainKey = prefix + "plain.sasl.jaas.config"
	scramKey = prefix + "scram-sha-256.sasl.jaas.config"
	keystore = KeystoreKey + "=/node.p12\n"

	useTLS   = "listener.security.protocol.map=INT:PLAINTEXT,CTL:SSL\n"
	useMTLS  = useTLS + keystore + "ssl.client.auth=required\n"
	useSASL  = "listener.security.protocol.map=INT:PLAINTEXT,CTL:SASL_PLAINTEXT\n"
	useBoth  = "listener.security.protocol.map=INT:PLAINTEXT,CTL:SASL_SSL\n"
	usePLAIN = useSASL + "sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.controller.protocol=PLAIN\n"
	useSCRAM = useSASL + "sasl.enabled.mechanisms=SCRAM-SHA-256\nsasl.mechanism.controller.protocol=SCRAM-SHA-256\n"

	useAuthorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
)

func plainEntry(options string) string {
	return plainKey + "=" + PlainLoginModule + " required " + options + ";\n"
}

func scramEntry(user, password string) string {
	return fmt.Sprintf("%s=%s required username=%q password=%q;\n", scramKey, ScramLoginModule, user, password)
}

var (
	workingPLAIN = usePLAIN + plainEntry(`username="kafka" password="pw" user_kafka="pw"`)
	workingSCRAM = useSCRAM + scramEntry("kafka", "pw")
)

func parse(lines string) *config.Node {
	return config.Check([]byte(combinedNode+lines), config.Options{Release: release.V4_0}).Node
}

// metadataWith returns metadata with the ACLs, in which SCRAM user kafka has the password pw.
func metadataWith(t *testing.T, acls ...image.ACL) *image.Image {
	t.Helper()
	mechanism := scram.Mechanisms["SCRAM-SHA-256"]
	credential := &image.Credential{Salt: []byte("salt"), Iterations: 1}
	salted, err := mechanism.Salted("pw", credential.Salt, 1)
	if err != nil {
		t.Fatal(err)
	}
	credential.StoredKey, credential.ServerKey = mechanism.Keys(salted)

	metadata := image.New()
	metadata.Users[image.User{Name: "kafka", Mechanism: mechanism.Code}] = credential
	for i, acl := range acls {
		acl.ID[0] = byte(i + 1)
		metadata.ACLs[acl.ID] = &acl
	}
	return metadata
}

func clusterACL(permission, principal, host string) image.ACL {
	return image.ACL{
		ResourceType: "CLUSTER", PatternType: "LITERAL", ResourceName: "kafka-cluster",
		Operation: "CLUSTER_ACTION", Permission: permission, Principal: principal, Host: host,
	}
}

// An outcome is an [Obstacle] in a form that can be compared.
type outcome struct {
	verdict string // "fails" or "doubt"
	step    Step
	reason  Reason
	end     string // "client" or "server"
	key     string
}

func fails(step Step, reason Reason, end, key string) []outcome {
	return []outcome{{"fails", step, reason, end, key}}
}

func doubt(step Step, reason Reason, end, key string) []outcome {
	return []outcome{{"doubt", step, reason, end, key}}
}

func outcomesOf(r Result) []outcome {
	var outcomes []outcome
	add := func(verdict string, o Obstacle) {
		end := "server"
		if o.At == &r.Client.End {
			end = "client"
		}
		outcomes = append(outcomes, outcome{verdict, o.Step, o.Reason, end, o.Key})
	}
	for _, o := range r.Doubts {
		add("doubt", o)
	}
	if r.Failure != nil {
		add("fails", *r.Failure)
	}
	return outcomes
}

// A connectTest has the lines that both ends, or one of them, add to combinedNode.
type connectTest struct {
	name                 string
	both, client, server string
	kind                 Kind
	facts                Facts
	hasNoJAASFile        bool

	want      []outcome // nil if the connection works
	principal string    // not compared if it is empty
}

func runConnectTests(t *testing.T, tests []connectTest) {
	t.Helper()
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			client, server := Ends(parse(tt.both+tt.client), parse(tt.both+tt.server), tt.kind)
			if tt.hasNoJAASFile {
				client.JAASFile = Missing
				server.JAASFile = Missing
			}

			r := Connect(client, server, tt.kind, tt.facts)
			if got := outcomesOf(r); !slices.Equal(got, tt.want) || r.Works() != (tt.want == nil) {
				t.Errorf("client:\n%s\nserver:\n%s\ngot %+v, want %+v",
					tt.both+tt.client, tt.both+tt.server, got, tt.want)
			}
			if tt.principal != "" && r.Principal != tt.principal {
				t.Errorf("the principal is %q, want %q", r.Principal, tt.principal)
			}
		})
	}
}

func TestConnectProtocol(t *testing.T) {
	const unknownMap = config.ProtocolMapKey + "=${env:MAP}\n"
	runConnectTests(t, []connectTest{
		{name: "plaintext", principal: config.Anonymous},
		{
			name: "leader lacks the listener", kind: ToBroker, server: "advertised.listeners=OTHER://c1:9094",
			want: fails(StepListener, ListenerMissing, "client", config.InterBrokerKey),
		},
		{
			name: "voter lacks the listener", kind: BetweenVoters, server: "controller.listener.names=OTHER",
			want: fails(StepListener, ListenerMissing, "client", config.ControllerNamesKey),
		},
		{name: "differs", client: useTLS, want: fails(StepProtocol, ProtocolDiffers, "client", config.ProtocolMapKey)},
		{name: "differs on another listener", kind: ToBroker, client: useTLS},
		{
			name: "reference on the client", client: unknownMap, server: useTLS,
			want: doubt(StepProtocol, UnknownValue, "client", config.ProtocolMapKey),
		},
		{
			name: "reference on the server", client: useTLS, server: unknownMap,
			want: doubt(StepProtocol, UnknownValue, "server", config.ProtocolMapKey),
		},
	})
}

func TestConnectTLS(t *testing.T) {
	trusted := Facts{Stores: &Stores{ClientPrincipal: "User:CN=c1"}}
	untrustedClient := Facts{Stores: &Stores{ClientRejection: errors.New("untrusted")}}
	unknownIssuer := Facts{
		Stores: &Stores{ClientRejection: x509.UnknownAuthorityError{}, ClientPrincipal: "User:CN=c1"},
	}
	const requested = "ssl.client.auth=requested\n"
	const withoutKeystore = prefix + KeystoreKey + "=\n"

	runConnectTests(t, []connectTest{
		{name: "works", both: useTLS, server: keystore, facts: trusted, principal: config.Anonymous},
		{name: "closed stores", both: useMTLS, want: doubt(StepTLS, NeedsStores, "client", TruststoreKey)},
		{name: "no keystore", both: useTLS, want: fails(StepTLS, KeystoreMissing, "server", KeystoreKey)},
		{name: "keystore with the prefix", both: useTLS, server: prefix + keystore, facts: trusted},
		{
			name: "keystore of another listener", both: useTLS, server: "listener.name.int." + keystore,
			want: fails(StepTLS, KeystoreMissing, "server", KeystoreKey),
		},
		{name: "keystore in a reference", both: useTLS, server: KeystoreKey + "=${env:STORE}", facts: trusted},
		{name: "inline PEM", both: useTLS, server: "ssl.keystore.certificate.chain=PEM", facts: trusted},
		{name: "certificate from a plugin", both: useTLS, server: "ssl.engine.factory.class=a.B", facts: trusted},
		{
			name: "untrusted server", both: useMTLS, facts: Facts{Stores: &Stores{ServerRejection: errors.New("no")}},
			want: fails(StepTLS, CertificateRejected, "server", KeystoreKey),
		},

		{
			name: "no common version", both: useMTLS + TLSVersionsKey + "=TLSv1.3\n",
			client: prefix + TLSVersionsKey + "=TLSv1.2",
			want:   fails(StepTLS, NoCommonTLSVersion, "client", prefix+TLSVersionsKey),
		},
		{
			name: "no version of the default", both: useMTLS, server: TLSVersionsKey + "=TLSv1.1",
			want: fails(StepTLS, NoCommonTLSVersion, "server", TLSVersionsKey),
		},
		{name: "one version of the default", both: useMTLS, server: TLSVersionsKey + "=TLSv1.2", facts: trusted},
		{
			name: "versions in a reference", both: useMTLS, facts: trusted,
			client: TLSVersionsKey + "=${env:TLS}", server: TLSVersionsKey + "=TLSv1.2",
		},

		{name: "mutual", both: useMTLS, facts: trusted, principal: "User:CN=c1"},
		{
			name: "a doubt does not hide a failure", both: useTLS, server: useMTLS,
			want: slices.Concat(doubt(StepTLS, NeedsStores, "client", TruststoreKey),
				fails(StepCertificate, KeystoreMissing, "client", KeystoreKey)),
		},
		{
			name: "prefix removes the keystore", both: useMTLS, client: withoutKeystore, facts: trusted,
			want: fails(StepCertificate, KeystoreMissing, "client", prefix+KeystoreKey),
		},
		{
			name: "certificate is only requested", both: useTLS, facts: untrustedClient, principal: config.Anonymous,
			server: useMTLS + prefix + "ssl.client.auth=requested",
		},
		{
			name: "untrusted client", both: useMTLS, facts: untrustedClient,
			want: fails(StepCertificate, CertificateRejected, "client", KeystoreKey),
		},
		{
			name: "requested certificate has an unknown issuer", both: useMTLS + requested, facts: unknownIssuer,
			want: doubt(StepCertificate, CertificateRejected, "client", KeystoreKey),
		},
		{
			name: "unknown issuer hides the principal", both: useMTLS + requested + useAuthorizer, facts: unknownIssuer,
			server: "super.users=User:ANONYMOUS", kind: BetweenVoters,
			want: slices.Concat(doubt(StepCertificate, CertificateRejected, "client", KeystoreKey),
				doubt(StepAuthorization, UnknownPrincipal, "server", config.SuperUsersKey)),
		},
		{
			name: "required certificate has an unknown issuer", both: useMTLS, facts: unknownIssuer,
			want: fails(StepCertificate, CertificateRejected, "client", KeystoreKey),
		},
		{
			name: "requested certificate is invalid", both: useMTLS + requested, facts: untrustedClient,
			want: fails(StepCertificate, CertificateRejected, "client", KeystoreKey),
		},
		{name: "untrusted client is not asked", both: useTLS + keystore, facts: untrustedClient},
		{
			name: "requirement in a reference", both: useTLS, server: keystore + "ssl.client.auth=${env:AUTH}",
			facts: trusted, want: doubt(StepCertificate, UnknownValue, "server", ClientAuthKey),
		},
		{
			name: "SASL ignores a requirement without the prefix", both: workingPLAIN + useBoth,
			server: keystore + "ssl.client.auth=required", facts: trusted, principal: "User:kafka",
		},
		{
			name: "SASL with a required certificate", both: workingPLAIN + useBoth, facts: trusted,
			server: keystore + prefix + "ssl.client.auth=required",
			want:   fails(StepCertificate, KeystoreMissing, "client", KeystoreKey),
		},
	})
}

func TestConnectSASL(t *testing.T) {
	const mechanismKey = config.ControllerMechanismKey
	const plainHandler = prefix + "plain." + serverHandlerKey
	withUser := Facts{Metadata: metadataWith(t)}

	runConnectTests(t, []connectTest{
		{name: "PLAIN", both: workingPLAIN, kind: BetweenVoters, principal: "User:kafka"},
		{
			name: "prefix disables the mechanism", both: workingPLAIN,
			server: prefix + "sasl.enabled.mechanisms=GSSAPI",
			want:   fails(StepMechanism, MechanismNotEnabled, "client", mechanismKey),
		},
		{
			name: "client's mechanism has no prefix", client: useSASL + prefix + mechanismKey + "=PLAIN",
			server: workingPLAIN, want: fails(StepMechanism, MechanismNotEnabled, "client", mechanismKey),
		},
		{
			name: "brokers have their own key", kind: ToBroker,
			both: workingPLAIN + config.ProtocolMapKey + "=INT:SASL_PLAINTEXT,CTL:SASL_PLAINTEXT",
			want: fails(StepMechanism, MechanismNotEnabled, "client", config.BrokerMechanismKey),
		},
		{
			name: "mechanism in a reference", both: workingPLAIN, client: mechanismKey + "=${env:M}",
			want: doubt(StepMechanism, UnknownValue, "client", mechanismKey),
		},
		{
			name: "enabled mechanisms in a reference", both: workingPLAIN, server: "sasl.enabled.mechanisms=${env:M}",
			want: doubt(StepMechanism, UnknownValue, "server", config.EnabledMechanismsKey),
		},
		{
			name: "SCRAM between voters", both: workingSCRAM, kind: BetweenVoters, facts: withUser,
			want: fails(StepMechanism, SCRAMWithoutLeader, "client", mechanismKey),
		},

		{
			name: "entry may be in a file", client: usePLAIN, server: workingPLAIN,
			want: doubt(StepLogin, LoginMissing, "client", plainKey),
		},
		{
			name: "no entry on the server", client: workingPLAIN, server: usePLAIN, hasNoJAASFile: true,
			want: fails(StepLogin, LoginMissing, "server", plainKey),
		},
		{
			name: "entry under a shorter key", client: strings.Replace(workingPLAIN, ".plain.sasl", ".sasl", 1),
			server: workingPLAIN, hasNoJAASFile: true, want: fails(StepLogin, LoginMissing, "client", plainKey),
		},
		{
			name: "invalid entry", both: workingPLAIN, server: plainKey + "=" + PlainLoginModule,
			want: fails(StepLogin, LoginInvalid, "server", plainKey),
		},
		{
			name: "entry in a reference", both: workingPLAIN, server: plainKey + "=${file:/secrets:jaas}",
			hasNoJAASFile: true, want: doubt(StepLogin, UnknownValue, "server", plainKey),
		},

		{
			name: "no password", both: workingPLAIN, client: plainEntry(`username="kafka"`),
			want: fails(StepCredentials, CredentialsMissing, "client", plainKey),
		},
		{
			name: "unknown PLAIN user", both: workingPLAIN, server: plainEntry(`user_other="pw"`),
			want: fails(StepCredentials, UnknownUser, "server", plainKey),
		},
		{
			name: "wrong PLAIN password", both: workingPLAIN, server: plainEntry(`user_kafka="other"`),
			want: fails(StepCredentials, WrongPassword, "client", plainKey),
		},
		{
			name: "SCRAM module for PLAIN", both: workingPLAIN,
			server: plainKey + "=" + ScramLoginModule + " required;",
			want:   fails(StepCredentials, WrongLoginModule, "server", plainKey),
		},
		{
			name: "user in a reference", both: workingPLAIN, client: plainEntry(`username="${env:U}" password="pw"`),
			want: doubt(StepCredentials, UnknownValue, "client", plainKey),
		},
		{
			name: "password in a reference", both: workingPLAIN,
			client: plainEntry(`username="kafka" password="${env:P}"`),
			want:   doubt(StepCredentials, UnknownValue, "client", plainKey),
		},
		{
			name: "expected password in a reference", both: workingPLAIN, server: plainEntry(`user_kafka="${env:P}"`),
			want: doubt(StepCredentials, UnknownValue, "server", plainKey),
		},
		{
			name: "callback handler", both: workingPLAIN, server: plainEntry("") + plainHandler + "=a.B",
			want: doubt(StepCredentials, UsesPlugin, "server", plainHandler),
		},
		{
			name: "client's callback handler", both: workingPLAIN, client: plainEntry("") + clientHandlerKey + "=a.B",
			want: doubt(StepCredentials, UsesPlugin, "client", clientHandlerKey),
		},
		{
			name: "other login module", both: workingPLAIN, server: plainKey + "=a.B required;",
			want: doubt(StepCredentials, UsesPlugin, "server", plainKey),
		},
		{
			name: "Kerberos", both: useSASL + LoginKey("CTL", "GSSAPI") + "=a.Krb5LoginModule required;",
			want: doubt(StepCredentials, ExternalProvider, "client", prefix+"gssapi.sasl.jaas.config"),
		},

		{name: "SCRAM", both: workingSCRAM, facts: withUser, principal: "User:kafka"},
		{name: "no metadata", both: workingSCRAM, want: doubt(StepCredentials, NeedsMetadata, "client", scramKey)},
		{
			name: "unknown SCRAM user", both: workingSCRAM, client: scramEntry("other", "pw"), facts: withUser,
			want: fails(StepCredentials, UnknownUser, "client", scramKey),
		},
		{
			name: "wrong SCRAM password", both: workingSCRAM, client: scramEntry("kafka", "other"), facts: withUser,
			want: fails(StepCredentials, WrongPassword, "client", scramKey),
		},
		{
			name: "SCRAM password in a reference", both: workingSCRAM, client: scramEntry("kafka", "${env:P}"),
			facts: withUser, want: doubt(StepCredentials, UnknownValue, "client", scramKey),
		},
	})
}

func TestConnectAuthorization(t *testing.T) {
	const usersKey = config.SuperUsersKey
	const allowEveryone = AllowEveryoneKey + "=true\n"
	plain := workingPLAIN + useAuthorizer
	mutual := useMTLS + useAuthorizer
	closedStores := doubt(StepTLS, NeedsStores, "client", TruststoreKey)
	notSuperUser := fails(StepAuthorization, NotSuperUser, "server", usersKey)
	unknownPrincipal := doubt(StepAuthorization, UnknownPrincipal, "server", usersKey)
	denied := fails(StepAuthorization, DeniedByACLs, "server", usersKey)
	withACLs := func(acls ...image.ACL) Facts { return Facts{Metadata: metadataWith(t, acls...)} }
	allowAll := clusterACL("ALLOW", "User:*", "*")

	runConnectTests(t, []connectTest{
		{name: "super user", both: plain, server: "super.users=User:admin; User:kafka", kind: BetweenVoters},
		{name: "authorizer only on the client", both: workingPLAIN, client: useAuthorizer, kind: BetweenVoters},
		{
			name: "super user only on the client", both: plain, client: "super.users=User:kafka",
			kind: BetweenVoters, want: notSuperUser,
		},
		{
			name: "super.users has no prefix", both: plain, server: prefix + "super.users=User:kafka",
			kind: BetweenVoters, want: notSuperUser,
		},
		{name: "votes need a super user", both: plain + allowEveryone, kind: BetweenVoters, want: notSuperUser},
		{name: "an ACL may exist", both: plain, want: doubt(StepAuthorization, NotSuperUser, "server", usersKey)},
		{
			name: "an ACL may forbid", both: plain + allowEveryone,
			want: doubt(StepAuthorization, NeedsMetadata, "server", usersKey),
		},
		{
			name: "super users in a reference", both: plain + "super.users=${env:U}", kind: BetweenVoters,
			want: doubt(StepAuthorization, UnknownValue, "server", usersKey),
		},
		{
			name: "authorizer in a reference", both: config.AuthorizerKey + "=${env:A}",
			want: doubt(StepAuthorization, UnknownValue, "server", config.AuthorizerKey),
		},
		{
			name: "other authorizer", both: config.AuthorizerKey + "=a.B",
			want: doubt(StepAuthorization, UsesPlugin, "server", config.AuthorizerKey),
		},
		{
			name: "principal builder", both: plain + prefix + principalBuilderKey + "=a.B\nsuper.users=User:admin",
			kind: BetweenVoters, want: unknownPrincipal,
		},

		{
			name: "no super user can be a subject", both: mutual + "super.users=User:c1;;User:c2", kind: BetweenVoters,
			want: slices.Concat(closedStores, notSuperUser),
		},
		{
			name: "a super user may be the subject", both: mutual + "super.users=User:CN=c1", kind: BetweenVoters,
			want: slices.Concat(closedStores, unknownPrincipal),
		},
		{
			name: "other subject", both: mutual + "super.users=User:CN=c1", kind: BetweenVoters,
			facts: Facts{Stores: &Stores{ClientPrincipal: "User:CN=c2"}}, want: notSuperUser,
		},
		{
			name: "mapping rules with the prefix", kind: BetweenVoters,
			both:  mutual + "super.users=User:c1\n" + prefix + mappingRulesKey + "=RULE:^CN=(.*)$/$1/",
			facts: Facts{Stores: &Stores{ClientPrincipal: "User:CN=c1"}},
		},
		{
			name: "mapped to another name", kind: BetweenVoters,
			both:  mutual + "super.users=User:c1\n" + mappingRulesKey + "=RULE:^CN=(.*)$/$1/",
			facts: Facts{Stores: &Stores{ClientPrincipal: "User:CN=c2"}}, want: notSuperUser,
		},
		{
			name: "mapping rules and full subjects", kind: BetweenVoters,
			both:  mutual + "super.users=User:CN=c1\n" + mappingRulesKey + "=RULE:^CN=(.*)$/$1/,DEFAULT",
			facts: Facts{Stores: &Stores{}}, want: notSuperUser,
		},
		{
			name: "mapping rules for other subjects", kind: BetweenVoters,
			both:  mutual + "super.users=User:CN=c1\n" + mappingRulesKey + "=RULE:^OU=(.*)$/$1/,DEFAULT",
			facts: Facts{Stores: &Stores{}}, want: unknownPrincipal,
		},
		{
			name: "mapping rules that only Java can evaluate", kind: BetweenVoters,
			both:  mutual + "super.users=User:CN=c1\n" + mappingRulesKey + "=RULE:^(?!x)CN=(.*)$/$1/",
			facts: Facts{Stores: &Stores{ClientPrincipal: "User:CN=c1"}}, want: unknownPrincipal,
		},

		{name: "no ACLs", both: plain, facts: withACLs(), want: notSuperUser},
		{name: "no ACLs, and everyone is allowed", both: plain + allowEveryone, facts: withACLs()},
		{
			name: "no ACLs, and a reference", both: plain + AllowEveryoneKey + "=${env:A}", facts: withACLs(),
			want: doubt(StepAuthorization, UnknownValue, "server", AllowEveryoneKey),
		},
		{name: "allowed", both: plain, facts: withACLs(clusterACL("ALLOW", "User:kafka", "*"))},
		{
			name: "another user is allowed", both: plain + allowEveryone,
			facts: withACLs(clusterACL("ALLOW", "User:admin", "*")), want: denied,
		},
		{name: "denied", both: plain, facts: withACLs(allowAll, clusterACL("DENY", "User:kafka", "*")), want: denied},
		{name: "denied on one host", both: plain, facts: withACLs(allowAll, clusterACL("DENY", "User:kafka", "::1"))},
	})
}

func TestAuthorizeIgnoresEarlierFailures(t *testing.T) {
	n := parse(usePLAIN + plainEntry(`username="kafka" password="old" user_kafka="new"`) + useAuthorizer)
	client, server := Ends(n, n, BetweenVoters)
	if r := Connect(client, server, BetweenVoters, Facts{}); !r.FailsAt(StepCredentials) {
		t.Fatalf("Connect = %v, want a wrong password", outcomesOf(r))
	}

	r := Authorize(client, server, BetweenVoters, Facts{})
	want := fails(StepAuthorization, NotSuperUser, "server", config.SuperUsersKey)
	if got := outcomesOf(r); !slices.Equal(got, want) || r.Principal != "User:kafka" {
		t.Errorf("Authorize = %v as %q, want %v as User:kafka", got, r.Principal, want)
	}
}

func TestLookUpSCRAMUser(t *testing.T) {
	// A broker need not enable the mechanism with which it authenticates to the controllers.
	const broker = useSASL + "sasl.mechanism.controller.protocol=SCRAM-SHA-256\n"
	for entry, want := range map[string][]outcome{
		scramEntry("kafka", "pw"):        nil,
		scramEntry("kafka", "other"):     fails(StepCredentials, WrongPassword, "client", scramKey),
		scramEntry("other", "pw"):        fails(StepCredentials, UnknownUser, "client", scramKey),
		scramEntry("kafka", "${env:PW}"): doubt(StepCredentials, UnknownValue, "client", scramKey),
	} {
		r := LookUpSCRAMUser(NewClient(parse(broker+entry), ToController), metadataWith(t))
		if got := outcomesOf(r); !slices.Equal(got, want) {
			t.Errorf("LookUpSCRAMUser with %q = %v, want %v", entry, got, want)
		}
	}
}

// TestFingerprint requires another fingerprint for each setting that can change the result of Connect.
func TestFingerprint(t *testing.T) {
	base := workingPLAIN + useBoth + keystore + "super.users=User:CN=a b\n"
	tests := []struct {
		line           string
		client, server bool // whether the fingerprint of that end changes
	}{
		{line: "node.id=2\ncontroller.quorum.voters=2@c1:9093"},
		{line: useSASL, client: true, server: true},
		{line: KeystoreKey + "=", client: true, server: true},
		{line: prefix + TLSVersionsKey + "=TLSv1.2", client: true, server: true},
		{line: plainKey + "=${env:JAAS}", client: true, server: true},
		{line: config.ControllerMechanismKey + "=GSSAPI", client: true},
		{line: plainEntry(`username="other" password="pw" user_kafka="pw"`), client: true},
		{line: plainEntry(`username="kafka" password="other" user_kafka="pw"`), client: true},
		{line: clientHandlerKey + "=com.example.Handler", client: true},
		{line: plainEntry(`username="kafka" password="pw" user_kafka="other"`), server: true},
		{line: prefix + "plain." + serverHandlerKey + "=com.example.Handler", server: true},
		{line: config.EnabledMechanismsKey + "=PLAIN,GSSAPI", server: true},
		{line: prefix + ClientAuthKey + "=required", server: true},
		{line: prefix + mappingRulesKey + "=RULE:^CN=(.*)$/$1/", server: true},
		{line: prefix + principalBuilderKey + "=com.example.Builder", server: true},
		{line: useAuthorizer, server: true},
		{line: "super.users=User:CN=a;b", server: true},
		{line: AllowEveryoneKey + "=true", server: true},
	}

	oldClient, oldServer := Ends(parse(base), parse(base), ToController)
	for _, tt := range tests {
		n := parse(base + tt.line)
		client, server := Ends(n, n, ToController)
		clientChanges := client.Fingerprint() != oldClient.Fingerprint()
		serverChanges := server.Fingerprint() != oldServer.Fingerprint()
		if clientChanges != tt.client || serverChanges != tt.server {
			t.Errorf("%q changes the client: %t, and the server: %t; want %t and %t",
				tt.line, clientChanges, serverChanges, tt.client, tt.server)
		}
	}
}

func TestFindListener(t *testing.T) {
	const (
		broker       = "process.roles=broker\nlisteners=INT://b1:9092\n"
		otherName    = "controller.listener.names=OTHER\n"
		twoListeners = "controller.listener.names=CTL,NEW\nlisteners=INT://c1:9092,CTL://c1:9093,NEW://c1:9094\n" +
			"listener.security.protocol.map=INT:PLAINTEXT,CTL:PLAINTEXT,NEW:SSL\n"
	)
	tests := []struct {
		name           string
		client, server string
		kind           Kind
		isDynamic      bool
		isBeforeKIP853 bool

		want      string
		isMissing bool
	}{
		{name: "same name", want: "CTL"},
		{name: "broker of a static quorum", client: broker + otherName, want: "CTL"},
		{
			name: "broker of a dynamic quorum", client: broker + otherName, isDynamic: true,
			want: "OTHER", isMissing: true,
		},
		{name: "controller", client: otherName, want: "OTHER", isMissing: true},
		{name: "controller of Kafka 3.8", client: otherName, isBeforeKIP853: true, want: "CTL"},
		{
			name: "port selects", client: broker + "controller.quorum.voters=1@c1:9094", server: twoListeners,
			want: "NEW",
		},
		{
			name: "port of another voter", client: broker + "controller.quorum.voters=2@c2:9094,1@c1:9093",
			server: twoListeners, want: "CTL",
		},
		{
			name: "name selects behind a forwarded port", server: twoListeners,
			want:   "NEW",
			client: "controller.listener.names=NEW,CTL\ncontroller.quorum.voters=1@c1:443",
		},
		{name: "client's name in a reference", client: "controller.listener.names=${env:N}"},
		{name: "server's name in a reference", server: "controller.listener.names=${env:N}"},

		{name: "follower's own name", kind: ToBroker, server: "inter.broker.listener.name=OTHER", want: "INT"},
		{
			name: "not advertised", kind: ToBroker, server: "advertised.listeners=OTHER://c1:9094",
			want: "INT", isMissing: true,
		},
		{name: "advertised in a reference", kind: ToBroker, server: "advertised.listeners=OTHER://c1:9094,${env:L}"},
		{name: "invalid entry", kind: ToBroker, server: "advertised.listeners=OTHER://c1:9094,INT:/c1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			read := func(lines string) *config.Node {
				text := combinedNode + lines
				if tt.isDynamic {
					text = strings.Replace(text, config.VotersKey+"=1@", config.BootstrapKey+"=", 1)
				}
				opts := config.Options{Release: release.V4_0}
				if tt.isBeforeKIP853 {
					opts.Release = release.V3_8
				}
				return config.Check([]byte(text), opts).Node
			}

			got, exists := FindListener(read(tt.client), read(tt.server), tt.kind)
			if got != tt.want || exists == tt.isMissing {
				t.Errorf("FindListener(%q, %q) = %q, %t; want %q, %t",
					tt.client, tt.server, got, exists, tt.want, !tt.isMissing)
			}
		})
	}
}

func TestRequiredLogins(t *testing.T) {
	tests := []struct {
		name, lines string
		want        []Login
	}{
		{name: "plaintext", lines: "sasl.enabled.mechanisms=PLAIN"},
		{name: "defaults", lines: useSASL, want: []Login{{"CTL", "GSSAPI"}}},
		{
			name: "each enabled mechanism", lines: usePLAIN + prefix + "sasl.enabled.mechanisms=SCRAM-SHA-256,PLAIN",
			want: []Login{{"CTL", "SCRAM-SHA-256"}, {"CTL", "PLAIN"}},
		},
		{
			name: "broker", lines: usePLAIN + "process.roles=broker\nlisteners=INT://b1:9092",
			want: []Login{{"CTL", "PLAIN"}},
		},
		{name: "references", lines: strings.ReplaceAll(usePLAIN, "=PLAIN", "=${env:M}")},
	}
	for _, tt := range tests {
		if got := RequiredLogins(parse(tt.lines)); !slices.Equal(got, tt.want) {
			t.Errorf("%s: RequiredLogins(%q) = %v, want %v", tt.name, tt.lines, got, tt.want)
		}
	}
}
