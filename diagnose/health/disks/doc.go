// Package disks checks the log directories of brokers: whether they are online and have space, and
// whether their replicas match the metadata.
package disks
