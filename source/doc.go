// Package source determines what a command-line argument refers to, so that all commands
// interpret the same argument in the same way.
//
// An address is recognized by its scheme; see [IsCluster], [IsHost] and [IsKubernetes].
// Anything else is a path, which [ClassifyPath] recognizes by its content.
//
// Package transport runs kraftctl on another machine, and package kafkaversion detects which
// version of Kafka the arguments are for.
package source
