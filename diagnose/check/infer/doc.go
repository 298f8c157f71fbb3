// Package infer draws the conclusions about a node or a cluster that the checks of several
// subjects need, such as whether a node has run before, has lost its metadata log or has been
// replaced, who the voters are, and which partitions are at risk.
//
// A function belongs here if it answers a question from the facts, and if two subjects, or one
// subject and package advice, ask that question. It reports nothing, and builds no finding or fix.
// A conclusion that only one subject needs belongs in the package of that subject.
package infer
