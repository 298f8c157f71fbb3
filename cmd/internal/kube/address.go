package kube

import (
	"errors"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Scheme is the prefix of an [Address].
const Scheme = "k8s://"

const podSegment = "pod/"

// objectName matches a DNS subdomain (RFC 1123). Such a name cannot be mistaken for an
// option of kubectl.
var objectName = text.LazyRegexp(`^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$`)

// Address is k8s://NAMESPACE/NAME or k8s://NAMESPACE/pod/NAME.
type Address struct {
	Namespace string
	Name      string

	// IsPod is true for the second form, which always means the volumes of one node. In the
	// first form, Name is that of a StatefulSet, a pod or a Strimzi cluster.
	IsPod bool
}

// IsAddress reports whether an argument refers to Kubernetes. It may still be invalid.
func IsAddress(argument string) bool {
	return strings.HasPrefix(argument, Scheme)
}

// IsPodAddress reports whether an argument has the form k8s://NAMESPACE/pod/NAME.
func IsPodAddress(argument string) bool {
	_, rest, _ := strings.Cut(strings.TrimPrefix(argument, Scheme), "/")
	return IsAddress(argument) && strings.HasPrefix(rest, podSegment)
}

// ParseAddress parses an argument for which [IsAddress] is true.
func ParseAddress(argument string) (Address, error) {
	namespace, rest, _ := strings.Cut(strings.TrimPrefix(argument, Scheme), "/")
	name, isPod := strings.CutPrefix(strings.TrimSuffix(rest, "/"), podSegment)
	if !isPod {
		name = strings.TrimPrefix(name, "statefulset/") // as kubectl and the findings spell it
	}

	var err error
	switch {
	case namespace == "" || name == "":
		err = errors.New("both a namespace and a name are required")
	case strings.Contains(name, "/"):
		err = errors.New("it has too many parts")
	case !objectName().MatchString(namespace), !objectName().MatchString(name):
		err = errors.New(`the namespace and the name must consist of lowercase letters, digits, "-" and "."`)
	}
	if err != nil {
		return Address{}, fault.New(fault.Usage,
			"use the form k8s://NAMESPACE/NAME, where NAME is a StatefulSet, a pod or a Strimzi cluster",
			"invalid address %q: %w", argument, err)
	}
	return Address{Namespace: namespace, Name: name, IsPod: isPod}, nil
}

// String returns the address in the form that [ParseAddress] accepts.
func (a Address) String() string {
	if a.IsPod {
		return Scheme + a.Namespace + "/" + podSegment + a.Name
	}
	return Scheme + a.Namespace + "/" + a.Name
}
