package container

import (
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestMountOfReturnsInnermost(t *testing.T) {
	var c Container
	c.SetMount(Mount{Target: "/data/logs", Source: "replaced"})
	c.SetMount(Mount{Target: "/data", Source: "outer"})
	c.SetMount(Mount{Target: "/data/logs/", Source: "inner"})
	for name, want := range map[string]string{"/data/logs/a": "inner", "/data/logs2": "outer", "/database": ""} {
		if got := c.MountOf(name).Source; got != want {
			t.Errorf("MountOf(%q) has the source %q, want %q", name, got, want)
		}
	}
}

func TestHasServerImage(t *testing.T) {
	tests := []struct {
		image, port string
		want        bool
	}{
		{"registry.example/team/kafka:1", "", true},
		{"team/my-kafka", "", false},
		{"team/my-kafka", "9092", true},
		{"team/kafka-ui", "9092", false},
		{"team/app", "9092", false},
	}
	for _, test := range tests {
		c := Container{Image: test.image, Ports: []string{test.port}}
		if got := c.HasServerImage(); got != test.want {
			t.Errorf("%s with port %q: HasServerImage = %t, want %t", test.image, test.port, got, test.want)
		}
	}
}

func TestRunsReady(t *testing.T) {
	for script, want := range map[string]bool{
		"kraftctl ready":                true,
		"timeout 5 /bin/kraftctl ready": true,
		"kraftctl ready || exit 1":      true,
		"kraftctl ready || true":        false,
		"kraftctl ready; echo":          false,
		"kraftctl status":               false,
	} {
		if got := RunsReady([]string{"CMD", "sh", "-c", script}); got != want {
			t.Errorf("RunsReady(%q) = %t, want %t", script, got, want)
		}
	}
}

func TestCertainRelease(t *testing.T) {
	for image, want := range map[string]*release.Release{
		"apache/kafka:3.9.0":  new(release.V3_9),
		"apache/kafka":        new(release.Newest()),
		"apache/kafka:${TAG}": nil,
		"team/broker:3.9.0":   nil,
	} {
		if got := NewLaunch(&Container{Image: image}).CertainRelease(); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: CertainRelease = %v, want %v", image, got, want)
		}
	}
}
