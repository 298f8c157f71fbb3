package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// podWithClaim is a valid Deployment that keeps its log directory on a
// PersistentVolumeClaim.
const podWithClaim = `apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disk}
provisioner: ebs.csi.aws.com
parameters: {}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: kafka}
data:
  server.properties: |
    process.roles=broker,controller
    node.id=0
    log.dirs=/var/lib/kafka/data/logs
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: other}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kafka}
spec:
  template:
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 1000}
      initContainers: []
      containers:
        - image: apache/kafka:4.1.0
          command: [kafka-server-start.sh, /config/server.properties]
          volumeMounts:
            - {name: config, mountPath: /config}
            - {name: data, mountPath: /var/lib/kafka/data}
      volumes:
        - {name: config, configMap: {name: kafka}}
        - {name: data, persistentVolumeClaim: {claimName: data}}
`

// TestClaims edits podWithClaim and verifies the findings about its storage. A claim is
// hidden if the image declares a VOLUME between the mount path and the log directory.
func TestClaims(t *testing.T) {
	// An edit replaces the first occurrence of from in the manifest.
	type edit struct{ from, to string }

	initContainer := func(fields string) edit {
		const mounts = ", volumeMounts: [{name: data, mountPath: /var/lib/kafka}]"
		return edit{from: "initContainers: []", to: "initContainers: [{" + fields + mounts + "}]"}
	}

	// The Kafka images declare /var/lib/kafka/data as a VOLUME. The StorageClass "disk" is
	// defined in the manifest, whereas nothing is known about the class "other".
	var (
		mountAtParent = edit{from: "mountPath: /var/lib/kafka/data}", to: "mountPath: /var/lib/kafka}"}
		withSubPath   = edit{from: "/data}", to: "/data, subPath: data}"}
		logDirAtRoot  = edit{from: "data/logs", to: "data"}
		noFSGroup     = edit{from: ", fsGroup: 1000", to: ""}
		onHostPath    = edit{from: "persistentVolumeClaim: {claimName: data}", to: "hostPath: {path: /srv}"}
		orCreate      = edit{from: "/srv", to: "/srv, type: DirectoryOrCreate"}
		noUser        = edit{from: "runAsUser: 1000", to: "runAsNonRoot: false"}
		onDisk        = edit{from: "storageClassName: other", to: "storageClassName: disk"}
		onLocalPath   = edit{from: "storageClassName: other", to: "storageClassName: local-path"}
		onXFS         = edit{from: "parameters: {}", to: "parameters: {csi.storage.k8s.io/fstype: xfs}"}
		confluent     = edit{from: "apache/kafka:4.1.0", to: "confluentinc/cp-kafka:8.1.0"}
		unknownImage  = edit{from: "apache/kafka:4.1.0", to: "example.com/kafka:1"}
		ensureInit    = initContainer("image: ghcr.io/kraftctl/kraftctl:1, args: [ensure]")
		busybox       = initContainer("image: busybox")
		rootBusybox   = initContainer("image: busybox, securityContext: {runAsUser: 0}")
		formatInit    = initContainer("image: 'apache/kafka:4.1.0', command: [kafka-storage.sh, format]")
	)
	storageRules := []string{"data-not-on-volume", "volume-owned-by-root", "disk-root-as-log-dir", "data-in-pod"}

	tests := []struct {
		name  string
		edits []edit
		want  string // severity and rule of each storage finding
	}{
		{name: "no problem", edits: []edit{onDisk}, want: ""},

		{name: "hidden claim", edits: []edit{mountAtParent}, want: "warning data-not-on-volume"},
		{
			name:  "hidden claim in Confluent's image",
			edits: []edit{mountAtParent, confluent},
			want:  "warning data-not-on-volume",
		},
		{
			name:  "hidden claim with a subPath",
			edits: []edit{withSubPath, {from: "/data, subPath", to: ", subPath"}},
			want:  "warning data-not-on-volume",
		},
		{
			name:  "hidden claim that ensure formats",
			edits: []edit{mountAtParent, ensureInit},
			want:  "warning data-not-on-volume",
		},
		{
			name:  "claim hidden only from kafka-storage",
			edits: []edit{withSubPath, formatInit},
			want:  "warning data-not-on-volume",
		},
		{name: "ensure has no VOLUME", edits: []edit{withSubPath, ensureInit}, want: ""},
		{name: "unknown image may have no VOLUME", edits: []edit{mountAtParent, unknownImage}, want: ""},
		{
			name:  "log directory next to the VOLUME",
			edits: []edit{mountAtParent, {from: "data/logs", to: "logs"}},
			want:  "",
		},

		{name: "existing hostPath", edits: []edit{onHostPath}, want: ""},
		{name: "new hostPath", edits: []edit{onHostPath, orCreate}, want: "warning volume-owned-by-root"},
		{name: "new hostPath with an init container", edits: []edit{onHostPath, orCreate, rootBusybox}, want: ""},
		{name: "new hostPath as root", edits: []edit{onHostPath, orCreate, {from: "User: 1000", to: "User: 0"}}},

		{name: "no fsGroup", edits: []edit{noFSGroup}, want: "warning volume-owned-by-root"},
		{
			name:  "no fsGroup with a subPath",
			edits: []edit{noFSGroup, withSubPath},
			want:  "warning volume-owned-by-root",
		},
		{
			name:  "no fsGroup in an unknown image",
			edits: []edit{noFSGroup, unknownImage},
			want:  "warning volume-owned-by-root",
		},
		{name: "no fsGroup on a disk", edits: []edit{noFSGroup, onDisk}, want: "error volume-owned-by-root"},
		{
			name:  "no fsGroup and no user on a disk",
			edits: []edit{noFSGroup, onDisk, noUser},
			want:  "warning volume-owned-by-root",
		},
		{name: "no fsGroup on local-path", edits: []edit{noFSGroup, onLocalPath}, want: "info volume-owned-by-root"},
		{
			name:  "no fsGroup as root",
			edits: []edit{noFSGroup, {from: "runAsUser: 1000", to: "runAsUser: 0"}},
			want:  "",
		},
		{
			name:  "ensure cannot chown",
			edits: []edit{noFSGroup, noUser, ensureInit},
			want:  "warning volume-owned-by-root",
		},
		{
			name:  "init container inherits the user",
			edits: []edit{noFSGroup, busybox},
			want:  "warning volume-owned-by-root",
		},
		{name: "init container is root by default", edits: []edit{noFSGroup, noUser, busybox}, want: ""},
		{name: "init container is root", edits: []edit{noFSGroup, rootBusybox}, want: ""},

		{name: "volume root", edits: []edit{logDirAtRoot}, want: "warning disk-root-as-log-dir"},
		{name: "root of a disk", edits: []edit{logDirAtRoot, onDisk, ensureInit}, want: "error disk-root-as-log-dir"},
		{
			name:  "root of a disk that a program may clean",
			edits: []edit{logDirAtRoot, onDisk, rootBusybox},
			want:  "warning disk-root-as-log-dir",
		},
		{name: "root of an XFS disk", edits: []edit{logDirAtRoot, onDisk, onXFS}, want: "info disk-root-as-log-dir"},
		{
			name:  "root of a local-path volume",
			edits: []edit{logDirAtRoot, onLocalPath},
			want:  "info disk-root-as-log-dir",
		},
		{name: "root of a subPath", edits: []edit{logDirAtRoot, onDisk, withSubPath}, want: ""},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := podWithClaim
			for _, e := range test.edits {
				if !strings.Contains(text, e.from) {
					t.Fatalf("the manifest does not contain %q", e.from)
				}
				text = strings.Replace(text, e.from, e.to, 1)
			}

			files := []exampleFile{{Name: "kafka.yaml", Text: text}}
			var got []string
			for _, f := range checkFiles(t, files, validate.Options{Release: release.V4_1}).Findings {
				if slices.Contains(storageRules, f.Rule) {
					got = append(got, f.Severity.String()+" "+f.Rule)
				}
			}
			if strings.Join(got, ", ") != test.want {
				t.Errorf("got findings %q, want %q for:\n%s", got, test.want, text)
			}
		})
	}
}
