// Package serverlogs decides which messages of a server log are reported, given the state of its
// node. Package logfindings builds the findings.
package serverlogs
