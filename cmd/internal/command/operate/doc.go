// Package operate implements the commands that the help lists under "Diagnose and operate a cluster":
// status, doctor, explain, ready, quorum and restart-order. It also has "inspect impact", whose
// prediction restart-order repeats for each node.
//
// The status and doctor commands read their arguments with package collect, and pass the facts to
// diagnose/status and diagnose/health.
//
// The ready and quorum commands have a target, which is either a node's configuration file or
// the address of a cluster. They connect to the target, and call package access/quorum.
package operate
