// Package changes reviews a change to a configuration. [Review] pairs each node of the previous version,
// the [find.Base], with its successor, and reports the differences that would harm a running cluster.
//
// An unknown value is never a difference, and whatever cannot be compared is listed as not checked.
package changes
