// Package clusterrules declares the rules that more than one subject reports, or names as a cause
// or an effect. It also looks those rules up among the findings of the simulated start.
//
// A rule that only one subject names is declared next to its check.
package clusterrules
