// Package connections checks whether running nodes can be reached and accept each other:
// advertised addresses, certificates, handshakes and ACLs.
package connections
