//go:build kubernetes

package kubernetes

import (
	"strings"
	"testing"
)

// TestStrimziWithOnlyClaims verifies that the volumes of a cluster can be read after its Kafka
// resource and its pools were deleted.
func TestStrimziWithOnlyClaims(t *testing.T) {
	c := startStrimzi(t, pool{name: "dual", roles: dualRole, replicas: 1})
	c.writeRecords(t, 100)
	c.checkRecords(t)
	c.deleteResources(t)

	image := "--image=" + kraftctlImage
	kraftctl("inspect", "verify", c.address(), allowHelpers, image).mustSucceed(t)
	topics := kraftctl("inspect", "topics", "k8s://"+c.name+"/pod/"+c.pod("dual", 0), allowHelpers, image)
	if !strings.Contains(topics.stdout, "records") {
		t.Errorf("%s\nwant the topic \"records\"", topics)
	}
	c.awaitNoTemporaryPods(t)
}
