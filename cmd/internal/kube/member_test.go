package kube

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// decodeYAML decodes a Kubernetes object through JSON, as kubectl delivers it.
func decodeYAML[T any](t *testing.T, text string) *T {
	t.Helper()
	var generic any
	if err := yaml.Unmarshal([]byte(text), &generic); err != nil {
		t.Fatalf("invalid YAML: %v\n%s", err, text)
	}
	data, err := json.Marshal(generic)
	if err != nil {
		t.Fatal(err)
	}
	object := new(T)
	if err := json.Unmarshal(data, object); err != nil {
		t.Fatal(err)
	}
	return object
}

// memberWithMounts returns a member whose init container and Kafka container each mount the
// claim as given.
func memberWithMounts(t *testing.T, ensureMount, kafkaMount string) *Member {
	t.Helper()
	p := decodeYAML[pod](t, `
metadata: {name: kafka-0, namespace: prod}
spec:
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-kafka-0}}]
  initContainers: [{name: ensure, args: [ensure], volumeMounts: [{name: data, `+ensureMount+`}]}]
  containers:
    - {name: exporter, image: kafka-exporter}
    - name: broker
      env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
      volumeMounts: [{name: data, `+kafkaMount+`}]
`)
	member, err := newMember(p, true)
	if err != nil {
		t.Fatal(err)
	}
	return member
}

func TestHelperSeesVolumesUnderKafkasPaths(t *testing.T) {
	tests := map[string]fsx.Mount{
		`mountPath: /data`:                        {Path: "/data", Actual: "/volumes/data"},
		`mountPath: /data, subPath: a/b`:          {Path: "/data", Actual: "/volumes/data/a/b"},
		`mountPath: /data, subPathExpr: "$(POD)"`: {Path: "/data", Actual: "/volumes/data/kafka-0"},
	}
	for mount, want := range tests {
		member := memberWithMounts(t, "mountPath: /data", mount)
		request, err := member.collectRequest(&member.newHelper("helper", "image", false, time.Minute).container)
		if err != nil || !reflect.DeepEqual(request.Mounts, []fsx.Mount{want}) {
			t.Errorf("with mount {%s}: collectRequest() = %+v, %v; want mount %+v", mount, request, err, want)
		}
	}

	member := memberWithMounts(t, "mountPath: /data", `mountPath: /data, subPathExpr: "$(UNKNOWN)"`)
	helper := member.newHelper("helper", "image", false, time.Minute)
	if request, err := member.collectRequest(&helper.container); err == nil {
		t.Errorf("with an unknown subPathExpr: collectRequest() = %+v, want an error", request)
	}
}

func TestLocatePlan(t *testing.T) {
	tests := []struct {
		name, ensureMount, kafkaMount, logDir string

		wantInHelper string
		wantError    string
	}{
		{
			name:         "log directory below the mount",
			ensureMount:  "mountPath: /data",
			kafkaMount:   "mountPath: /data",
			logDir:       "/data/log",
			wantInHelper: "/volumes/data/log",
		},
		{
			name:         "only Kafka uses a subPath",
			ensureMount:  "mountPath: /kafka",
			kafkaMount:   "mountPath: /kafka/data, subPath: data",
			logDir:       "/kafka/data",
			wantInHelper: "/volumes/data/data",
		},
		{
			name:        "log directory at the root of the volume",
			ensureMount: "mountPath: /data",
			kafkaMount:  "mountPath: /data",
			logDir:      "/data",
			wantError:   "the parent directory is not on the same volume",
		},
		{
			name:        "ensure cannot see above the subPath",
			ensureMount: "mountPath: /data, subPath: log",
			kafkaMount:  "mountPath: /data, subPath: log",
			logDir:      "/data",
			wantError:   "the parent directory is not on the same volume",
		},
		{
			name:        "log directory outside of the volume",
			ensureMount: "mountPath: /data",
			kafkaMount:  "mountPath: /data",
			logDir:      "/tmp/log",
			wantError:   "is not on a volume",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			member := memberWithMounts(t, test.ensureMount, test.kafkaMount)
			location, err := member.LocatePlan(test.logDir)
			if test.wantError != "" {
				if err == nil || !strings.Contains(err.Error(), test.wantError) {
					t.Errorf("LocatePlan(%q) = %+v, %v; want error %q", test.logDir, location, err, test.wantError)
				}
				return
			}

			got, _ := member.logDirectoryIn(&member.newHelper("helper", "image", true, time.Minute).container, location)
			if err != nil || got != test.wantInHelper {
				t.Errorf("LocatePlan(%q) leads to %q, %v; want %q", test.logDir, got, err, test.wantInHelper)
			}
			readOnly := member.newHelper("helper", "image", false, time.Minute)
			if got, err := member.logDirectoryIn(&readOnly.container, location); err == nil {
				t.Errorf("a read-only helper would write next to %q, want an error", got)
			}
		})
	}
}

func TestClaimsCountAsMembersOnlyWithoutReplicas(t *testing.T) {
	var claims []*claim
	for _, name := range []string{"data-kafka-0", "data-kafka-2", "data-kafka-02", "data-kafka-ui-0", "logs-kafka-5"} {
		claims = append(claims, &claim{Metadata: objectMeta{Name: name}})
	}

	for replicas, want := range map[int][]string{0: {"kafka-0", "kafka-1", "kafka-2"}, 2: {"kafka-0", "kafka-1"}} {
		set := decodeYAML[statefulSet](t, `
metadata: {name: kafka, namespace: prod}
spec:
  volumeClaimTemplates: [{metadata: {name: data}}]
  template: {spec: {containers: [{name: kafka}]}}
`)
		set.Spec.Replicas = replicas
		members, err := membersOfSet(set, nil, claims)

		var got []string
		for _, member := range members {
			got = append(got, member.Name())
		}
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("with %d replicas: members = %v, %v; want %v", replicas, got, err, want)
		}
	}
}

func TestPendingClaimIsEmptyOnlyWithoutASource(t *testing.T) {
	tests := map[string]bool{
		`{status: {phase: Pending}}`:                                       true,
		`{status: {phase: Lost}, spec: {volumeName: pv1}}`:                 true,
		`{status: {phase: Pending}, spec: {volumeName: pv1}}`:              false,
		`{status: {phase: Pending}, spec: {dataSource: {name: snapshot}}}`: false,
		`{status: {phase: Bound}}`:                                         false,
	}
	for object, want := range tests {
		member := memberWithMounts(t, "mountPath: /data", "mountPath: /data")
		member.claims = map[string]*claim{"data-kafka-0": decodeYAML[claim](t, object)}
		if got := member.HasNoVolume(); got != want {
			t.Errorf("with claim %s: HasNoVolume() = %t, want %t", object, got, want)
		}
	}
}

func TestClassifyContainer(t *testing.T) {
	const crashed = `, lastState: {terminated: {exitCode: 1}}`
	now := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)

	tests := map[string]collect.PodState{
		`state: {waiting: {reason: PodInitializing}}`:                                  collect.PodStarting,
		`state: {waiting: {reason: ImagePullBackOff}}` + crashed:                       collect.PodBlocked,
		`state: {waiting: {reason: CreateContainerConfigError}}`:                       collect.PodBlocked,
		`state: {waiting: {reason: CrashLoopBackOff}}` + crashed:                       collect.PodExited,
		`state: {terminated: {exitCode: 137}}`:                                         collect.PodExited,
		`state: {running: {}}`:                                                         collect.PodStarting,
		`ready: true, state: {running: {startedAt: "2026-01-31T11:59:59Z"}}`:           collect.PodReady,
		`ready: true, state: {running: {startedAt: "2026-01-31T11:59:59Z"}}` + crashed: collect.PodExited,
		`ready: true, state: {running: {startedAt: "2026-01-31T11:00:00Z"}}` + crashed: collect.PodReady,

		// The pod has lost its quorum, long after an unrelated crash.
		`state: {running: {startedAt: "2026-01-31T11:00:00Z"}}` + crashed: collect.PodStarting,
	}
	for status, want := range tests {
		if got, _ := classifyContainer(*decodeYAML[containerStatus](t, "{"+status+"}"), now); got != want {
			t.Errorf("classifyContainer({%s}) = %s, want %s", status, got, want)
		}
	}
}
