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
	const hidden, owner, root = " data-not-on-volume", " bind-mount-owner", " disk-root-as-log-dir"

	tests := []struct {
		name  string
		edits []edit
		want  string
	}{
		{"no problem", []edit{onDisk}, ""},

		{"hidden claim", []edit{atParent}, "warning" + hidden},
		{"hidden claim in Confluent's image", []edit{atParent, confluent}, "warning" + hidden},
		{"hidden claim with a subPath", []edit{withSubPath, {"/data, subPath", ", subPath"}}, "warning" + hidden},
		{"hidden claim that ensure formats", []edit{atParent, ensure}, "warning" + hidden},
		{"claim hidden only from kafka-storage", []edit{withSubPath, format}, "warning" + hidden},
		{"ensure has no VOLUME", []edit{withSubPath, ensure}, ""},
		{"unknown image may have no VOLUME", []edit{atParent, unknownImage}, ""},
		{"log directory next to the VOLUME", []edit{atParent, {"data/logs", "logs"}}, ""},

		{"no fsGroup", []edit{noFSGroup}, "warning" + owner},
		{"no fsGroup with a subPath", []edit{noFSGroup, withSubPath}, "warning" + owner},
		{"no fsGroup in an unknown image", []edit{noFSGroup, unknownImage}, "warning" + owner},
		{"no fsGroup on a disk", []edit{noFSGroup, onDisk}, "error" + owner},
		{"no fsGroup and no user on a disk", []edit{noFSGroup, onDisk, noUser}, "warning" + owner},
		{"no fsGroup on local-path", []edit{noFSGroup, onLocalPath}, "info" + owner},
		{"no fsGroup as root", []edit{noFSGroup, {"runAsUser: 1000", "runAsUser: 0"}}, ""},
		{"ensure cannot chown", []edit{noFSGroup, noUser, ensure}, "warning" + owner},
		{"init container inherits the user", []edit{noFSGroup, busybox}, "warning" + owner},
		{"init container is root by default", []edit{noFSGroup, noUser, busybox}, ""},
		{"init container is root", []edit{noFSGroup, rootBusybox}, ""},

		{"volume root", []edit{atRoot}, "warning" + root},
		{"root of a disk", []edit{atRoot, onDisk, ensure}, "error" + root},
		{"root of a disk that a program may clean", []edit{atRoot, onDisk, rootBusybox}, "warning" + root},
		{"root of an XFS disk", []edit{atRoot, onDisk, onXFS}, "info" + root},
		{"root of a local-path volume", []edit{atRoot, onLocalPath}, "info" + root},
		{"root of a subPath", []edit{atRoot, onDisk, withSubPath}, ""},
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
