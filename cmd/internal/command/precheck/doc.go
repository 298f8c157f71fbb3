// Package precheck implements the commands that the help lists under "Check": validate, preflight
// and explain.
//
// The rules of validate are in the top-level package validate, and the checks of preflight
// are in cluster/check/start.
package precheck
