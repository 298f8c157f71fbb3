// Package storage checks whether a node's log directories are usable, formatted and its own, and
// whether an empty disk may be formatted.
package storage
