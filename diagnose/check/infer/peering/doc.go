// Package peering predicts whether one node can connect to another, and describes the failure. It
// gives [connection.Connect] the facts that only a disk or the metadata shows, such as the opened
// key stores. It has no checks, and lists as not checked what hides the answer.
package peering
