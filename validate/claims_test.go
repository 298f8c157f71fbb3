package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// podWithClaim has no storage problem.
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

func TestClaims(t *testing.T) {
	type edit struct{ old, new string }
	initContainer := func(fields string) edit {
		const mounts = ", volumeMounts: [{name: data, mountPath: /var/lib/kafka}]"
		return edit{"initContainers: []", "initContainers: [{" + fields + mounts + "}]"}
	}

	var (
		atParent     = edit{"mountPath: /var/lib/kafka/data}", "mountPath: /var/lib/kafka}"}
		withSubPath  = edit{"/data}", "/data, subPath: data}"}
		atRoot       = edit{"data/logs", "data"}
		noFSGroup    = edit{", fsGroup: 1000", ""}
		noUser       = edit{"runAsUser: 1000", "runAsNonRoot: false"}
		onDisk       = edit{"storageClassName: other", "storageClassName: disk"}
		onLocalPath  = edit{"storageClassName: other", "storageClassName: local-path"}
		onXFS        = edit{"parameters: {}", "parameters: {csi.storage.k8s.io/fstype: xfs}"}
		confluent    = edit{"apache/kafka:4.1.0", "confluentinc/cp-kafka:8.1.0"}
		unknownImage = edit{"apache/kafka:4.1.0", "example.com/kafka:1"}
		ensure       = initContainer("image: ghcr.io/kraftctl/kraftctl:1, args: [ensure]")
		busybox      = initContainer("image: busybox")
		rootBusybox  = initContainer("image: busybox, securityContext: {runAsUser: 0}")
		format       = initContainer("image: 'apache/kafka:4.1.0', command: [kafka-storage.sh, format]")
	)
	const (
		hidden = " data-not-on-volume"
		owner  = " bind-mount-owner"
		root   = " disk-root-as-log-dir"
	)

	tests := []struct {
		name  string
		edits []edit
		want  string
	}{
		{name: "no problem", edits: []edit{onDisk}, want: ""},

		{name: "hidden claim", edits: []edit{atParent}, want: "warning" + hidden},
		{name: "hidden claim in Confluent's image", edits: []edit{atParent, confluent}, want: "warning" + hidden},
		{
			name:  "hidden claim with a subPath",
			edits: []edit{withSubPath, {"/data, subPath", ", subPath"}},
			want:  "warning" + hidden,
		},
		{name: "hidden claim that ensure formats", edits: []edit{atParent, ensure}, want: "warning" + hidden},
		{
			name:  "claim hidden only from kafka-storage",
			edits: []edit{withSubPath, format},
			want:  "warning" + hidden,
		},
		{name: "ensure has no VOLUME", edits: []edit{withSubPath, ensure}, want: ""},
		{name: "unknown image may have no VOLUME", edits: []edit{atParent, unknownImage}, want: ""},
		{name: "log directory next to the VOLUME", edits: []edit{atParent, {"data/logs", "logs"}}, want: ""},

		{name: "no fsGroup", edits: []edit{noFSGroup}, want: "warning" + owner},
		{name: "no fsGroup with a subPath", edits: []edit{noFSGroup, withSubPath}, want: "warning" + owner},
		{name: "no fsGroup in an unknown image", edits: []edit{noFSGroup, unknownImage}, want: "warning" + owner},
		{name: "no fsGroup on a disk", edits: []edit{noFSGroup, onDisk}, want: "error" + owner},
		{
			name:  "no fsGroup and no user on a disk",
			edits: []edit{noFSGroup, onDisk, noUser},
			want:  "warning" + owner,
		},
		{name: "no fsGroup on local-path", edits: []edit{noFSGroup, onLocalPath}, want: "info" + owner},
		{name: "no fsGroup as root", edits: []edit{noFSGroup, {"runAsUser: 1000", "runAsUser: 0"}}, want: ""},
		{name: "ensure cannot chown", edits: []edit{noFSGroup, noUser, ensure}, want: "warning" + owner},
		{name: "init container inherits the user", edits: []edit{noFSGroup, busybox}, want: "warning" + owner},
		{name: "init container is root by default", edits: []edit{noFSGroup, noUser, busybox}, want: ""},
		{name: "init container is root", edits: []edit{noFSGroup, rootBusybox}, want: ""},

		{name: "volume root", edits: []edit{atRoot}, want: "warning" + root},
		{name: "root of a disk", edits: []edit{atRoot, onDisk, ensure}, want: "error" + root},
		{
			name:  "root of a disk that a program may clean",
			edits: []edit{atRoot, onDisk, rootBusybox},
			want:  "warning" + root,
		},
		{name: "root of an XFS disk", edits: []edit{atRoot, onDisk, onXFS}, want: "info" + root},
		{name: "root of a local-path volume", edits: []edit{atRoot, onLocalPath}, want: "info" + root},
		{name: "root of a subPath", edits: []edit{atRoot, onDisk, withSubPath}, want: ""},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := podWithClaim
			for _, e := range test.edits {
				if !strings.Contains(text, e.old) {
					t.Fatalf("the manifest does not contain %q", e.old)
				}
				text = strings.Replace(text, e.old, e.new, 1)
			}

			files := []exampleFile{{Name: "kafka.yaml", Text: text}}
			var got []string
			for _, f := range checkFiles(t, files, validate.Options{Release: release.V4_1}).Findings {
				if slices.Contains([]string{hidden, owner, root, " data-in-pod"}, " "+f.Rule) {
					got = append(got, f.Severity.String()+" "+f.Rule)
				}
			}
			if strings.Join(got, ", ") != test.want {
				t.Errorf("got findings %q, want %q", got, test.want)
			}
		})
	}
}
