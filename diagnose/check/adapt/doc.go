// Package adapt fits finished findings to the way in which the user has passed the nodes: it
// completes the printed commands, and names the variables of a container. Commands call it after
// the checks have run.
package adapt
