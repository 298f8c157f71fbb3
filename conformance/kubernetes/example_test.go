//go:build kubernetes

package kubernetes

import "testing"

func TestExample(t *testing.T) {
	ns := startExample(t)
	ns.writeRecords(t, 500)
	ns.awaitReplicated(t)
	ns.whileProducing(t, func() { ns.kraftctlIn("kafka-0", "version").mustSucceed(t) })
	ns.checkRecords(t)
}
