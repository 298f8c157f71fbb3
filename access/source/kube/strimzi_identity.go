// This file reads the TLS identity with which kraftctl connects to a Strimzi cluster. It is the
// only place that reads Secrets.

package kube

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// IdentityFlag is the flag that allows kraftctl to use the operator's identity without a
// confirmation prompt.
const IdentityFlag = "--allow-operator-identity"

// The names of the Secrets consist of the name of the cluster and these suffixes.
const (
	caSecretSuffix       = "-cluster-ca-cert"
	identitySecretSuffix = "-cluster-operator-certs"
)

// secret is a Kubernetes Secret. Its values must not be printed or stored.
type secret struct {
	Data map[string][]byte `json:"data"`
}

// strimziName returns the name of the Kafka resource, or "" unless Strimzi manages the workload.
func (w *Workload) strimziName() string {
	return w.Members[0].pod.Metadata.Labels[strimziClusterLabel] // the same for all members
}

// NeedsOperatorIdentity reports whether the workload is a Strimzi cluster whose internal listeners
// require a client certificate. That is Strimzi's default, so it is assumed unless the nodes'
// configuration shows otherwise.
func (w *Workload) NeedsOperatorIdentity() bool {
	listeners := slices.Concat(w.ControllerListeners(), w.BrokerListeners())
	mayUseTLS := func(listener Listener) bool { return listener.Protocol != "PLAINTEXT" }
	return w.strimziName() != "" && slices.ContainsFunc(listeners, mayUseTLS)
}

// IdentitySecrets returns the names of the Secrets that [Workload.OperatorIdentity] reads. The
// private keys of the CAs are in other Secrets.
//
// The names follow from the address that the user passed. Whoever can edit a pod chooses its labels,
// so IdentitySecrets fails for the address of a pod or a StatefulSet.
func (w *Workload) IdentitySecrets() (caCertificate, identity string, err error) {
	if w.Kind != Strimzi {
		return "", "", fault.New(fault.Usage,
			"pass the name of the Kafka resource, as in "+Scheme+w.Address.Namespace+"/CLUSTER, or "+ownIdentityHint,
			"cannot connect as the Strimzi operator, because %s is a %s and not a Strimzi cluster", w.Address, w.Kind)
	}
	return w.Address.Name + caSecretSuffix, w.Address.Name + identitySecretSuffix, nil
}

// OperatorIdentity returns the properties of a Kafka client that trusts a Strimzi cluster's CA, and
// authenticates as the cluster operator, which is a super user. The properties contain the private
// key, so they must stay in memory.
func (w *Workload) OperatorIdentity(ctx context.Context) (map[string]string, error) {
	caName, identityName, err := w.IdentitySecrets()
	if err != nil {
		return nil, err
	}
	ca, err := w.readSecret(ctx, caName)
	if err != nil {
		return nil, err
	}
	identity, err := w.readSecret(ctx, identityName)
	if err != nil {
		return nil, err
	}

	// While the CA is being replaced, the Secret also has the old certificate, as ca-TIME.crt.
	var trusted strings.Builder
	for _, key := range slices.Sorted(maps.Keys(ca.Data)) {
		if strings.HasSuffix(key, ".crt") {
			trusted.WriteString(string(ca.Data[key]) + "\n")
		}
	}
	certificate := identity.Data["cluster-operator.crt"]
	privateKey := identity.Data["cluster-operator.key"]
	if trusted.Len() == 0 || len(certificate) == 0 || len(privateKey) == 0 {
		return nil, fault.New(fault.Failure, ownIdentityHint,
			"Secrets %s and %s do not have the expected certificates and key", caName, identityName)
	}

	return map[string]string{
		"security.protocol":              "SSL",
		"ssl.truststore.type":            "PEM",
		"ssl.truststore.certificates":    trusted.String(),
		"ssl.keystore.type":              "PEM",
		"ssl.keystore.certificate.chain": string(certificate),
		"ssl.keystore.key":               string(privateKey),
	}, nil
}

const ownIdentityHint = "pass --command-config with a certificate from the cluster CA"

// readSecret returns a Secret in the workload's namespace.
func (w *Workload) readSecret(ctx context.Context, name string) (*secret, error) {
	if !objectName().MatchString(name) {
		return nil, fmt.Errorf("invalid Secret name %q", name)
	}

	namespace := w.Address.Namespace
	found, err := getOne[secret](ctx, w.client, namespace, "secrets", name)
	switch {
	case isDenied(err):
		hint := `add the verb "get" for the resource "secrets" with the resource names ` + w.Address.Name +
			caSecretSuffix + " and " + w.Address.Name + identitySecretSuffix + " to your Role, or " + ownIdentityHint
		return nil, fault.New(fault.Usage, w.client.withMissingPermissions(hint, namespace),
			"Kubernetes denied the permission to get Secret %s in namespace %s", name, namespace)
	case err != nil:
		return nil, err
	case found == nil && !slices.ContainsFunc(w.Members, (*Member).IsKafkaRunning):
		// The Secrets are deleted with the Kafka resource, but the claims remain.
		return nil, fault.New(fault.Usage,
			"to read a node's volume, pass an address such as "+w.Members[0].Address.String(),
			"no node of %s is running, and Secret %s does not exist", w.Address, name)
	case found == nil:
		return nil, fault.AsUsage(errors.New("Secret "+name+" does not exist in namespace "+namespace), ownIdentityHint)
	default:
		return found, nil
	}
}
