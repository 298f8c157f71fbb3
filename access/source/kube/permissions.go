// This file finds all missing permissions after Kubernetes has denied one request, so that the
// user has to ask an administrator only once.

package kube

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// reviewTimeout limits how long the search for missing permissions delays an error.
// It is shorter than prepareTimeout, so that a denied port-forward does not appear to time out.
const reviewTimeout = 6 * time.Second

// A permission allows one kind of request.
type permission struct {
	verb     string
	resource string // may include a subresource, as in pods/log
	name     string // empty for all objects
	purpose  string
}

// The purposes of permissions. They let the user leave out what a task does not need.
const (
	toFind     = "to find the nodes"
	toConnect  = "to connect"
	toDiagnose = "for doctor"
	forVolumes = "to read volumes"
	forStrimzi = "for Strimzi"
)

// rolePermissions are the permissions in deploy/kubernetes/role.yaml.
var rolePermissions = []permission{
	{verb: "get", resource: "statefulsets.apps", purpose: toFind},
	{verb: "list", resource: "statefulsets.apps", purpose: toFind},
	{verb: "get", resource: "pods", purpose: toFind},
	{verb: "list", resource: "pods", purpose: toFind},
	{verb: "list", resource: "persistentvolumeclaims", purpose: toFind},
	{verb: "get", resource: "configmaps", purpose: toFind},
	{verb: "create", resource: "pods/portforward", purpose: toConnect},
	{verb: "get", resource: "services", purpose: toDiagnose},
	{verb: "get", resource: "pods/log", purpose: toDiagnose},
	{verb: "list", resource: "events", purpose: toDiagnose},
	{verb: "create", resource: "pods/exec", purpose: forVolumes},
	{verb: "patch", resource: "pods/ephemeralcontainers", purpose: forVolumes},
	{verb: "create", resource: "pods", purpose: forVolumes},
	{verb: "delete", resource: "pods", purpose: forVolumes},
	{verb: "get", resource: kafkaResources, purpose: forStrimzi},
	{verb: "list", resource: kafkaResources, purpose: forStrimzi},
	{verb: "list", resource: poolResources, purpose: forStrimzi},
	{verb: "list", resource: podSetResources, purpose: forStrimzi},
}

func (p permission) String() string {
	return strings.TrimSpace(p.verb + " " + p.resource + " " + p.name)
}

// permissionReviews holds what a [Client] knows about the user's permissions, by namespace.
type permissionReviews struct {
	mu      sync.Mutex
	missing map[string][]permission

	// strimziNames has the name under which a Strimzi cluster was sought, which names its Secrets.
	strimziNames sync.Map
}

// withMissingPermissions appends all missing permissions to the hint for a denied request. Only the
// first call for a namespace queries Kubernetes.
func (c *Client) withMissingPermissions(hint, namespace string) string {
	reviews := &c.reviews
	reviews.mu.Lock()
	defer reviews.mu.Unlock()
	if reviews.missing == nil {
		reviews.missing = map[string][]permission{}
	}
	missing, isKnown := reviews.missing[namespace]
	if !isKnown {
		missing = c.findMissingPermissions(namespace)
		reviews.missing[namespace] = missing
	}
	if len(missing) == 0 {
		return hint
	}

	var parts []string
	for _, group := range sliceutil.GroupBy(missing, func(p permission) string { return p.purpose }) {
		parts = append(parts, strings.Join(sliceutil.Map(group, permission.String), ", ")+" ("+group[0].purpose+")")
	}
	return hint + ". These permissions are missing: " + strings.Join(parts, "; ")
}

// findMissingPermissions returns the permissions that Kubernetes confirms the user does not have.
// It asks for each one, because "can-i --list" omits what the authorizers of cloud providers grant.
func (c *Client) findMissingPermissions(namespace string) []permission {
	ctx, cancel := context.WithTimeout(context.Background(), reviewTimeout)
	defer cancel()

	wanted := slices.Clone(rolePermissions)
	value, _ := c.reviews.strimziNames.Load(namespace)
	if cluster, ok := value.(string); ok {
		for _, name := range []string{cluster + caSecretSuffix, cluster + identitySecretSuffix} {
			wanted = append(wanted, permission{verb: "get", resource: "secrets", name: name, purpose: forStrimzi})
		}
	}

	answers := make([]boundedBuffer, len(wanted))
	failures := make([]error, len(wanted))
	var group sync.WaitGroup
	for i, p := range wanted {
		group.Go(func() { failures[i] = c.stream(ctx, namespace, p.reviewArguments(), nil, &answers[i]) })
	}
	group.Wait()

	hasStrimzi := !slices.ContainsFunc(failures, isUnknownResource)
	var missing []permission
	for i, p := range wanted {
		if bytes.HasPrefix(answers[i].data, []byte("no")) && (hasStrimzi || p.purpose != forStrimzi) {
			missing = append(missing, p)
		}
	}
	return missing
}

// reviewArguments returns the arguments with which kubectl prints "yes" or "no".
func (p permission) reviewArguments() []string {
	resource, subresource, hasSubresource := strings.Cut(p.resource, "/")
	if p.name != "" {
		resource += "/" + p.name
	}
	args := []string{"auth", "can-i", p.verb, resource}
	if hasSubresource {
		args = append(args, "--subresource="+subresource)
	}
	return args
}
