package connection

import (
	"crypto/x509"
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// Facts holds what the configurations do not show. The zero value adds nothing.
type Facts struct {
	Stores   *Stores      // nil unless the keystores and truststores of both ends were opened
	Metadata *image.Image // the SCRAM credentials and ACLs of the server; nil if they are unknown
}

// Stores is the result of comparing the keystores and truststores of both ends.
type Stores struct {
	ServerRejection error  // why the client rejects the server's certificate, or nil
	ClientRejection error  // why the server rejects the client's certificate if it asks for one, or nil
	ClientPrincipal string // "User:" and the subject of the client's certificate; empty if unknown
}

// Step is a step of a connection. The package comment describes the steps.
type Step int

// The steps, in the order in which a connection takes them.
const (
	StepListener Step = iota
	StepProtocol
	StepTLS
	StepCertificate
	StepMechanism
	StepLogin
	StepCredentials
	StepAuthorization
)

// Reason tells why a step fails, or why its outcome is unknown.
type Reason int

// Reasons for a failure.
const (
	ListenerMissing Reason = iota + 1
	ProtocolDiffers
	KeystoreMissing
	NoCommonTLSVersion
	CertificateRejected // see [Stores] for the cause; the end is the owner; only a doubt if it may be omitted
	MechanismNotEnabled
	SCRAMWithoutLeader // voters load the SCRAM credentials only after they have elected a leader
	LoginMissing       // only a doubt if the end may have a JAAS file
	LoginInvalid       // the JAAS entry cannot be parsed
	WrongLoginModule   // the server's entry for PLAIN does not have PlainLoginModule
	CredentialsMissing // the client's entry lacks the option username or password
	UnknownUser
	WrongPassword
	NotSuperUser // no ACL applies; only a doubt if the ACLs are unknown and the quorum has a leader
	DeniedByACLs
)

// Reasons for a doubt only.
const (
	UnknownValue     Reason = iota + DeniedByACLs + 1 // the key has an unresolved reference
	UsesPlugin                                        // the key names code that decides the step
	NeedsStores                                       // see [Facts]
	NeedsMetadata                                     // see [Facts]
	ExternalProvider                                  // Kerberos or an OAuth server checks the credentials
	UnknownPrincipal                                  // the principal may or may not be a super user
)

// An Obstacle is a step that fails, or whose outcome is unknown.
type Obstacle struct {
	Step   Step
	Reason Reason

	// At and Key locate the setting that is most likely to be wrong. The node may not set Key.
	At  *End
	Key string
}

// A Result is the outcome of a connection. It fails if Failure is set. Otherwise, the outcome is
// unknown if there are Doubts, and the connection works if there are none.
type Result struct {
	Client *Client
	Server *Server
	Kind   Kind

	Failure *Obstacle  // the first step that certainly fails
	Doubts  []Obstacle // the steps before Failure whose outcome is unknown

	// Principal is the client's principal on the server, such as User:kafka. It is empty if it is
	// unknown, or if an earlier step fails.
	Principal string
}

// Works reports whether the connection certainly passes every step.
func (r *Result) Works() bool { return r.Failure == nil && len(r.Doubts) == 0 }

// FailsAt reports whether the connection certainly fails, and first at the given step.
func (r *Result) FailsAt(step Step) bool { return r.Failure != nil && r.Failure.Step == step }

// Connect predicts the outcome of a connection from client to server. A step whose outcome is unknown
// does not hide the certain failure of a later step.
func Connect(client *Client, server *Server, kind Kind, facts Facts) Result {
	r := Result{Client: client, Server: server, Kind: kind}
	if !r.checkProtocol() {
		return r
	}

	if client.UsesTLS() {
		r.checkHandshake(facts.Stores)
	}
	if client.UsesSASL() && r.Failure == nil {
		r.checkSASL(facts.Metadata)
	}
	if r.Failure == nil {
		r.checkAuthorization(facts)
	}
	return r
}

// Handshake runs only the TLS steps of [Connect], whichever protocol the client connects with. At startup,
// a broker tests its inter-broker listener against itself in this way (SslFactory.configure).
func Handshake(client *Client, server *Server, kind Kind, facts Facts) Result {
	r := Result{Client: client, Server: server, Kind: kind}
	r.checkHandshake(facts.Stores)
	return r
}

// Authorize is like [Connect], but assumes that the handshake and the authentication succeed. A fix
// for super.users can then list every principal, even one whose connection has another fault.
func Authorize(client *Client, server *Server, kind Kind, facts Facts) Result {
	r := Result{Client: client, Server: server, Kind: kind}
	if r.checkProtocol() {
		r.checkAuthorization(facts)
	}
	return r
}

// checkProtocol reports whether the server has the listener, and both ends certainly use the same protocol.
func (r *Result) checkProtocol() bool {
	client := r.Client
	server := r.Server

	switch {
	case server.IsMissing:
		r.fail(StepListener, ListenerMissing, &client.End, listenerKey(r.Kind))
	case client.Protocol.Value == "":
		r.doubt(StepProtocol, UnknownValue, &client.End, client.Protocol.Key)
	case server.Protocol.Value == "":
		r.doubt(StepProtocol, UnknownValue, &server.End, server.Protocol.Key)
	case client.Protocol.Value != server.Protocol.Value:
		r.fail(StepProtocol, ProtocolDiffers, &client.End, client.Protocol.Key)
	default:
		return true
	}
	return false
}

func (r *Result) fail(step Step, reason Reason, at *End, key string) {
	r.Failure = &Obstacle{Step: step, Reason: reason, At: at, Key: key}
}

func (r *Result) doubt(step Step, reason Reason, at *End, key string) {
	r.Doubts = append(r.Doubts, Obstacle{Step: step, Reason: reason, At: at, Key: key})
}

// checkHandshake checks the whole TLS handshake.
func (r *Result) checkHandshake(stores *Stores) {
	r.checkTLS(stores)
	if r.Failure == nil {
		r.checkClientCertificate(stores)
	}
}

// checkTLS checks the handshake up to the server's certificate.
func (r *Result) checkTLS(stores *Stores) {
	client := &r.Client.End
	server := &r.Server.End

	if server.Keystore == Missing {
		r.fail(StepTLS, KeystoreMissing, server, server.key(KeystoreKey))
		return
	}

	// An empty list stands for the JVM's defaults.
	offered := client.TLSVersions().List()
	accepted := server.TLSVersions().List()
	isAccepted := func(version string) bool { return slices.Contains(accepted, version) }
	if len(offered) > 0 && len(accepted) > 0 && !slices.ContainsFunc(offered, isAccepted) {
		at := client
		if !client.tlsVersions.IsSet {
			at = server
		}
		r.fail(StepTLS, NoCommonTLSVersion, at, at.tlsVersions.Key)
		return
	}

	switch {
	case stores == nil:
		r.doubt(StepTLS, NeedsStores, client, client.key(TruststoreKey))
	case stores.ServerRejection != nil:
		r.fail(StepTLS, CertificateRejected, server, server.key(KeystoreKey))
	}
}

// checkClientCertificate checks the certificate that the server asks the client for.
func (r *Result) checkClientCertificate(stores *Stores) {
	client := &r.Client.End
	clientAuth := r.Server.ClientAuth()

	switch {
	case clientAuth.IsUnknown:
		r.doubt(StepCertificate, UnknownValue, &r.Server.End, clientAuth.Key)
	case clientAuth.Value == "required" && client.Keystore == Missing:
		r.fail(StepCertificate, KeystoreMissing, client, client.key(KeystoreKey))
	case clientAuth.Value == "none" || client.Keystore == Missing:
		// The client sends no certificate.
	case stores == nil || stores.ClientRejection == nil:
	case mayConnectAnonymously(r.Server, stores):
		r.doubt(StepCertificate, CertificateRejected, client, client.key(KeystoreKey))
	default:
		r.fail(StepCertificate, CertificateRejected, client, client.key(KeystoreKey))
	}
}

// mayConnectAnonymously reports whether the handshake can succeed without the client's certificate. Java
// sends a certificate only if the server lists the name of its issuer, and a server that merely requests
// one continues without it (seen with DefaultSslEngineFactory of 4.4.0 on Java 17).
func mayConnectAnonymously(server *Server, stores *Stores) bool {
	_, hasUnknownIssuer := errors.AsType[x509.UnknownAuthorityError](stores.ClientRejection)
	return hasUnknownIssuer && server.ClientAuth().Value == "requested"
}
