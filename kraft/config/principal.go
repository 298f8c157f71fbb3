package config

// This file derives from the configuration how an authorizer treats the nodes themselves.

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
)

// Anonymous is the principal of a connection that is not authenticated.
const Anonymous = "User:ANONYMOUS"

// UsesStandardAuthorizer reports whether the node uses Kafka's own authorizer, which is the
// only one whose decisions can be predicted.
func (n *Node) UsesStandardAuthorizer() bool {
	return strings.HasSuffix(n.value("authorizer.class.name"), ".StandardAuthorizer")
}

// SuperUsers returns the principals in super.users.
func (n *Node) SuperUsers() []string { return java.List(n.original("super.users"), ";") }
