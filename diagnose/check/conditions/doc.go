// Package conditions gathers the evidence for the verdict on a cluster's health, which package
// verdict then decides. status, doctor and recover verify share it.
//
// Its checks report no findings. They read the same node states, partitions and settings as the
// checks that explain a fault, and need no disk or server log.
package conditions
