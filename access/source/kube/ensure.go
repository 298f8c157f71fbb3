// This file finds the container that runs "kraftctl ensure" before Kafka starts.

package kube

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// ensureCommand matches "ensure" as the first argument of the kraftctl image, or
// "kraftctl ensure" anywhere in a script.
var ensureCommand = text.LazyRegexp(`^ensure\b|kraftctl ensure\b`)

// ensureContainer returns the container that runs "kraftctl ensure" before Kafka, or nil.
func (m *Member) ensureContainer() *container {
	for _, c := range slices.Concat(m.pod.Spec.InitContainers, []container{*m.kafka}) {
		if c.runsEnsure() {
			return &c
		}
	}
	return nil
}

// runsEnsure reports whether the container's command line runs "kraftctl ensure".
func (c *container) runsEnsure() bool {
	return ensureCommand().MatchString(strings.Join(slices.Concat(c.Command, c.Args), " "))
}
