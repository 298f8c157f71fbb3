// Package advice builds the fixes, and parts of findings, that the checks of several subjects
// share: how to start, stop or format a node, rejoin the leader, recover the quorum, or change a
// dynamic config.
//
// A function belongs here if it returns text, steps or a finding, and if two subjects need it. It
// takes its conclusions from package infer, and leaves the reporting to the check that calls it. A
// fix that only one subject needs belongs in the package of that subject.
package advice
