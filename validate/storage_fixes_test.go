package validate_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// storageLayout is the part of a Compose service that the storage fixes edit.
type storageLayout struct {
	logDirs, metadataDir string
	mounts, chowned      []string // the targets of named volumes
}

// compose returns imageService with the layout.
func (l storageLayout) compose(image string) []exampleFile {
	volumes := func(targets []string) string {
		var entries []string
		for _, target := range slices.Compact(slices.Sorted(slices.Values(targets))) {
			entries = append(entries, fmt.Sprintf("'v%s:%s'", strings.ReplaceAll(target, "/", "-"), target))
		}
		return strings.Join(entries, ", ")
	}

	dirs := l.logDirs
	if l.metadataDir != "" {
		dirs += "\n      KAFKA_METADATA_LOG_DIR: " + l.metadataDir
	}
	service := strings.NewReplacer(
		"apache/kafka:4.3.1", image,
		"'data:/var/lib/kafka/data'", volumes(l.mounts),
		"/var/lib/kafka/data", dirs,
		"#END", "  init: {image: busybox, volumes: ["+volumes(l.chowned)+"]}",
	).Replace(imageService)

	if strings.HasPrefix(image, "bitnami") {
		service = strings.NewReplacer("KAFKA_", "KAFKA_CFG_", "CLUSTER_ID", "KAFKA_CLUSTER_ID").Replace(service)
	}
	return []exampleFile{{Name: "compose.yaml", Text: service}}
}

// storageStep captures an instruction and its one or two paths.
var storageStep = regexp.MustCompile(
	`(the mount at|Mount the volume at|persistent volume at|new volume at|chown|replace|LOG_DIRS|LOG_DIR)` +
		`(?:=| | to | \d+ )(/[\w/-]+)(?: with (/[\w/-]+))?`)

var movesVolume = regexp.MustCompile(`Mount the volume|reuse its volume`)

// apply follows a fix literally.
func (l storageLayout) apply(fix string) storageLayout {
	for _, step := range storageStep.FindAllStringSubmatch(fix, -1) {
		switch dir := step[2]; step[1] {
		case "the mount at":
			l.mounts = slices.DeleteFunc(l.mounts, func(target string) bool { return target == dir })
		case "Mount the volume at":
			l.mounts[0] = dir
		case "persistent volume at", "new volume at":
			l.mounts = append(l.mounts, dir)
		case "chown":
			l.chowned = append(l.chowned, dir)
		case "replace":
			l.logDirs = strings.Replace(l.logDirs, dir, step[3], 1)
		case "LOG_DIRS":
			l.logDirs = dir
		case "LOG_DIR":
			l.metadataDir = dir
		}
	}
	return l
}

func TestStorageFixes(t *testing.T) {
	parents := map[string]string{ // of the data directory
		"apache/kafka:4.0.0":                 "/var/lib/kafka",
		"apache/kafka-native:4.0.0":          "/var/lib/kafka",
		"confluentinc/cp-kafka:8.0.0":        "/var/lib/kafka",
		"confluentinc/confluent-local:8.0.0": "/var/lib/kafka",
		"bitnamilegacy/kafka:4.0.0":          "/bitnami/kafka",
	}
	applied := map[string]int{}
	for image, parent := range parents {
		data := parent + "/data"
		layouts := []storageLayout{
			{logDirs: data},
			{logDirs: parent},
			{logDirs: "/a"},
			{logDirs: "/tmp/a"},
			{logDirs: data + ",/b"},
			{logDirs: "/a,/b"},
			{logDirs: "/tmp/a," + data},
			{logDirs: data + "/a," + data + "/b"},
			{logDirs: data, metadataDir: "/meta"},
			{logDirs: data, metadataDir: "/tmp/meta"},
			{logDirs: "/a", metadataDir: "/meta"},
			{logDirs: "/a", metadataDir: "/a"},
			{logDirs: "/a", metadataDir: data},
		}
		for _, layout := range layouts {
			for _, mounts := range [][]string{nil, {data}, {parent}, {"/a"}} {
				layout.mounts = mounts
				fixed := layout
				fixed.mounts = slices.Clone(mounts)

				var fixes []string
				for _, f := range problemsIn(t, layout.compose(image)) {
					// A volume that was mounted above the image's data directory has a directory of that name.
					if movesVolume.MatchString(f.Fix.Text) && f.Rule == "data-not-on-volume" {
						t.Errorf("%s with %v: got %q, want a fix that moves no used volume", image, layout, f.Fix.Text)
					}
					fixed = fixed.apply(f.Fix.Text)
					fixes = append(fixes, f.Fix.Text)
					applied[f.Rule]++
				}
				for _, left := range problemsIn(t, fixed.compose(image)) {
					t.Errorf("%s with %v: got %q, want no finding after %q", image, layout, left.Message, fixes)
				}
			}
		}
	}
	for _, rule := range []string{"volume-owned-by-root", "data-not-on-volume", "data-in-pod", "log-dir-overlap"} {
		if applied[rule] == 0 {
			t.Errorf("applied no fix of %s, want at least one", rule)
		}
	}
}

func TestStorageFixesLeadToDataOfBase(t *testing.T) {
	const data = "/var/lib/kafka/data"
	base := storageLayout{logDirs: data + "/old", mounts: []string{data}}.compose("apache/kafka:4.0.0")
	base[0].Name = "base/compose.yaml"
	head := storageLayout{logDirs: "/tmp/a", mounts: []string{data}}

	found := problemsIn(t, append(base, head.compose("apache/kafka:4.0.0")...))
	if len(found) != 2 {
		t.Fatalf("got %+v, want 2 findings", found)
	}
	for _, f := range found {
		if head.apply(f.Fix.Text).logDirs != data+"/old" {
			t.Errorf("%s: got fix %q, want the directory of the base", f.Rule, f.Fix.Text)
		}
	}
}

// TestStorageFixesOfPods follows the fixes that put the data of a pod on a claim.
func TestStorageFixesOfPods(t *testing.T) {
	const manifest = `apiVersion: apps/v1
kind: %s
metadata: {name: kafka}
spec:
  #STRATEGY
  template:
    spec:
      securityContext: {fsGroup: 1000}
      containers:
        - name: kafka
          image: apache/kafka:4.0.0
          readinessProbe: {tcpSocket: {port: 9093}}
          env:
            - {name: KAFKA_NODE_ID, value: '1'}
            - {name: KAFKA_PROCESS_ROLES, value: controller}
            - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: '1@localhost:9093'}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_LISTENERS, value: 'CONTROLLER://:9093'}
            - {name: KAFKA_LOG_DIRS, value: %s}
          volumeMounts: [%s]
      volumes: [{name: data, %s}]
`
	const (
		claim    = "persistentVolumeClaim: {claimName: data}"
		recreate = "strategy: {type: Recreate}"
		dataDir  = "/var/lib/kafka/data"
	)
	mountAt := func(target string) string { return "{name: data, mountPath: " + target + ", subPath: kraft}" }

	// The fix leads to fixedDir, on fixedVolume.
	tests := []struct{ rule, dir, mount, volume, fixedDir, fixedVolume string }{
		{"data-not-on-volume", "/tmp/a", mountAt(dataDir), claim, dataDir, claim},
		{"data-not-on-volume", dataDir, mountAt("/var/lib/kafka"), claim, dataDir, claim},
		{"data-not-on-volume", dataDir, "", claim, dataDir, claim},
		{"data-not-on-volume", "/tmp/a", mountAt(dataDir), "hostPath: {path: /a}", dataDir, "hostPath: {path: /a}"},
		{"data-in-pod", dataDir, mountAt(dataDir), "emptyDir: {}", dataDir, claim},
	}
	check := func(text string) []finding.Finding {
		return checkFiles(t, []exampleFile{{"kafka.yaml", text}}, validate.Options{Release: release.V4_0}).Findings
	}
	for _, test := range tests {
		for _, workload := range [][2]string{{"Deployment", ""}, {"Deployment", recreate}, {"StatefulSet", ""}} {
			write := func(dir, mount, volume string) string {
				text := fmt.Sprintf(manifest, workload[0], dir, mount, volume)
				return strings.Replace(text, "#STRATEGY", workload[1], 1)
			}
			found := findingsOfRule(check(write(test.dir, test.mount, test.volume)), test.rule)
			if len(found) != 1 {
				t.Fatalf("%v with %v: got %v, want one finding", workload, test, found)
			}

			wouldHang := len(findingsOfRule(check(write(test.fixedDir, mountAt(dataDir), test.fixedVolume)),
				"pods-never-ready")) > 0
			if fix := found[0].Fix.Text; strings.Contains(fix, recreate) != wouldHang {
				t.Errorf("%v with %v: got the fix %q, want the strategy: %t", workload, test, fix, wouldHang)
			}
		}
	}
}
