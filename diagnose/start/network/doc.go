// Package network checks whether a node can open its listeners and reach the other nodes:
// addresses, certificates, logins and authorization.
package network
