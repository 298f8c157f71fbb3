// Package plantext describes the plan of a recovery to the operator. It makes no decisions.
//
// Start with [Review] in text.go. The other files each write one section.
package plantext
