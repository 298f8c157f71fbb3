package source

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAddresses(t *testing.T) {
	tests := []struct {
		argument                        string
		isCluster, isHost, isKubernetes bool
	}{
		{argument: "/var/lib/kafka"},
		{argument: "kafka://controller:9093", isCluster: true},
		{argument: "ssh://kafka1/var/lib/kafka", isHost: true},
		{argument: "ssh://kafka1/pod/data", isHost: true},
		{argument: "k8s://prod/kafka", isCluster: true, isKubernetes: true},
		{argument: "k8s://prod/pod/kafka-0", isHost: true, isKubernetes: true},
		{argument: "k8s://pod/kafka", isCluster: true, isKubernetes: true},
	}
	for _, test := range tests {
		if got := IsCluster(test.argument); got != test.isCluster {
			t.Errorf("IsCluster(%q) = %t, want %t", test.argument, got, test.isCluster)
		}
		if got := IsHost(test.argument); got != test.isHost {
			t.Errorf("IsHost(%q) = %t, want %t", test.argument, got, test.isHost)
		}
		if got := IsKubernetes(test.argument); got != test.isKubernetes {
			t.Errorf("IsKubernetes(%q) = %t, want %t", test.argument, got, test.isKubernetes)
		}
	}
}

func TestClassifyPath(t *testing.T) {
	const node = "process.roles=broker\nnode.id=1\nlog.dirs=/data\n"
	tests := []struct {
		name, content string
		want          PathKind
	}{
		{name: "server.properties", content: node, want: Config},
		{name: "kafka.conf", content: "# Broker 1\n\n" + node, want: Config},
		{name: "named-like-a-segment.log", content: node, want: Config},
		{name: "windows.conf", content: "\uFEFFnode.id = 1\r\nprocess.roles = broker\r\n", want: Config},
		{name: "continued", content: "process.roles=broker\nlisteners=A://:1,\\\n B://:2,\\\n C://:3", want: Config},
		{name: "stray-line.conf", content: node + "see the wiki\n", want: Config},
		{name: "empty.properties", want: Config},

		{name: "meta.properties", content: "version=1\nnode.id=1\ncluster.id=x\n", want: Text},
		{name: "client.conf", content: "bootstrap.servers=kafka:9092\ngroup.id=billing\n", want: Text},
		{name: "configmap.yaml", content: "data:\n  server.properties: |\n    process.roles=broker\n", want: Text},
		{name: "start", content: "#!/bin/sh\nid=1\ncat <<EOF\n" + node + "EOF\n", want: Text},
		{name: "server.log", content: "\tprocess.roles = [broker]\n\tnode.id = 1\n", want: Text},
		{name: "00000000000000000000.log", want: Text},

		{name: "archive.properties", content: "\x28\xb5\x2f\xfd\x04\x00", want: Binary},
	}

	dir := t.TempDir()
	for _, test := range tests {
		path := filepath.Join(dir, test.name)
		if err := os.WriteFile(path, []byte(test.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := ClassifyPath(path); got != test.want {
			t.Errorf("ClassifyPath(%s with %q) = %d, want %d", test.name, test.content, got, test.want)
		}
	}

	for path, want := range map[string]PathKind{dir: Directory, dir + "@100": Missing} {
		if got := ClassifyPath(path); got != want {
			t.Errorf("ClassifyPath(%q) = %d, want %d", path, got, want)
		}
	}
}
