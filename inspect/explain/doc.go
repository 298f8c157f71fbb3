// Package explain maps the messages of Kafka's nodes, tools and clients to their cause, a fix,
// and the lint rules that would have detected the cause.
//
// # The catalog
//
// The known messages are in messages.txt. Each is a template in which an ellipsis (…) stands for
// a variable part, or for wording that differs between versions. The templates cover
// Kafka 3.3 to 4.4. They were printed by real nodes and tools or extracted from the released jars,
// and include some messages of the JDK and the operating system.
//
// # Explaining text
//
// [Explain] finds the templates in arbitrary text, so timestamps, class names and stack frames do
// not have to be removed first. If nothing matches, [Search] looks for an exception name or
// keywords, and [Closest] ranks the templates by the words that they share with the text. A
// message that reports an error code is explained by that code if the catalog marks the code as
// decisive.
//
// # Explaining a log
//
// [Blames] selects one entry of a whole log. It starts from the entry with which the node
// began to exit, and searches earlier errors only if that entry does not contain its cause.
// In the log of a node that has not exited, an error counts only if it is recent or has a
// lasting effect. [ReadRecurrences] counts the messages that a node keeps logging, at any level.
// [ReadLastingFaults] finds the few messages that matter on a working node even if they occur once.
//
// A message alone does not establish any fact about the disks or the cluster, so the fixes in
// the catalog are never risky (see package risky). They name the command that observes those
// facts, or the runbook that has the tested procedure.
package explain
