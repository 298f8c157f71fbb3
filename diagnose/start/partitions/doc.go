// Package partitions checks which broker becomes the leader of each partition, and which records
// are lost as a result.
package partitions
