package kube

import (
	"errors"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	// Scheme begins an [Address].
	Scheme = "k8s://"
	// PodSegment precedes the name in an address of the form k8s://NAMESPACE/pod/NAME.
	PodSegment = "pod/"
)

// objectName matches a DNS subdomain (RFC 1123). Such a name cannot be mistaken for an
// option of kubectl.
var objectName = text.LazyRegexp(`^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$`)

// Address is k8s://NAMESPACE/NAME or k8s://NAMESPACE/pod/NAME.
type Address struct {
	Namespace string
	Name      string

	// IsPod is true for k8s://NAMESPACE/pod/NAME, which always means the volumes of one node.
	// Otherwise, Name is the name of a StatefulSet, a pod or a Strimzi cluster.
	IsPod bool
}

// ParseAddress parses an argument that begins with [Scheme].
func ParseAddress(argument string) (Address, error) {
	namespace, resource, _ := strings.Cut(strings.TrimPrefix(argument, Scheme), "/")
	name, isPod := strings.CutPrefix(strings.TrimSuffix(resource, "/"), PodSegment)
	if !isPod {
		// Also accept statefulset/NAME, which kubectl and our own findings print.
		name = strings.TrimPrefix(name, "statefulset/")
	}

	if err := validateNames(namespace, name); err != nil {
		return Address{}, fault.New(fault.Usage,
			"use the form k8s://NAMESPACE/NAME, where NAME is a StatefulSet, a pod or a Strimzi cluster",
			"invalid address %q: %w", argument, err)
	}
	return Address{Namespace: namespace, Name: name, IsPod: isPod}, nil
}

// validateNames checks that both parts of an address are valid names of Kubernetes objects.
func validateNames(namespace, name string) error {
	if namespace == "" || name == "" {
		return errors.New("both a namespace and a name are required")
	}
	if strings.Contains(name, "/") {
		return errors.New(`the address has too many "/" separators`)
	}
	if !objectName().MatchString(namespace) || !objectName().MatchString(name) {
		return errors.New(`the namespace and the name must consist of lowercase letters, digits, "-" and "."`)
	}
	return nil
}

// String returns the address in the form that [ParseAddress] accepts.
func (a Address) String() string {
	if a.IsPod {
		return Scheme + a.Namespace + "/" + PodSegment + a.Name
	}
	return Scheme + a.Namespace + "/" + a.Name
}
