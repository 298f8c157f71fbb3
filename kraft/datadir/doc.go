// Package datadir reads what a broker keeps in a log directory for the partitions of its topics:
// the partitions' directories, the offsets in their file names, and the state of producers.
//
// The segments and indexes of a topic have the same format as those of the metadata log, so
// package metalog reads them.
package datadir
