package kube

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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

// memberWithMounts returns a member with an init container that runs ensure, a sidecar and a
// Kafka container. ensureMount and kafkaMount are the YAML fields with which the first and
// the last mount the claim data-kafka-0.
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
	member, err := newMember(p)
	if err != nil {
		t.Fatal(err)
	}
	return member
}

// helperContainer returns the container of a helper for the member.
func helperContainer(member *Member, access accessMode) *container {
	return &member.newHelper("helper", "image", access, time.Minute).container
}

func TestHelperSeesVolumesUnderKafkasPaths(t *testing.T) {
	tests := []struct {
		name       string
		kafkaMount string
		wantActual string // the path of Kafka's /data in the helper
	}{
		{name: "whole volume", kafkaMount: `mountPath: /data`, wantActual: "/volumes/data"},
		{name: "subPath", kafkaMount: `mountPath: /data, subPath: a/b`, wantActual: "/volumes/data/a/b"},
		{
			name:       "subPathExpr",
			kafkaMount: `mountPath: /data, subPathExpr: "$(POD)"`,
			wantActual: "/volumes/data/kafka-0",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			member := memberWithMounts(t, "mountPath: /data", test.kafkaMount)
			request, err := member.collectRequest(helperContainer(member, readAccess), readAccess)
			if err != nil {
				t.Fatalf("collectRequest() failed: %v", err)
			}
			want := []fsx.Mount{{Path: "/data", Actual: test.wantActual}}
			if !reflect.DeepEqual(request.Mounts, want) {
				t.Errorf("collectRequest().Mounts = %+v, want %+v", request.Mounts, want)
			}
		})
	}
}

func TestCollectRequestRejectsUnknownSubPathExpr(t *testing.T) {
	member := memberWithMounts(t, "mountPath: /data", `mountPath: /data, subPathExpr: "$(UNKNOWN)"`)
	if request, err := member.collectRequest(helperContainer(member, readAccess), readAccess); err == nil {
		t.Errorf("collectRequest() = %+v, want an error", request)
	}
}

func TestClaimsCountAsMembersOnlyWithoutReplicas(t *testing.T) {
	claims := []*claim{
		{Metadata: objectMeta{Name: "data-kafka-0"}},
		{Metadata: objectMeta{Name: "data-kafka-2"}},

		// The StatefulSet would not create claims with these names.
		{Metadata: objectMeta{Name: "data-kafka-02"}},
		{Metadata: objectMeta{Name: "data-kafka-ui-0"}},
		{Metadata: objectMeta{Name: "logs-kafka-5"}},
	}

	tests := []struct {
		name     string
		replicas int
		want     []string
	}{
		{name: "scaled to zero", replicas: 0, want: []string{"kafka-0", "kafka-1", "kafka-2"}},
		{name: "claim beyond the replica count", replicas: 2, want: []string{"kafka-0", "kafka-1"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			set := decodeYAML[statefulSet](t, `
metadata: {name: kafka, namespace: prod}
spec:
  volumeClaimTemplates: [{metadata: {name: data}}]
  template: {spec: {containers: [{name: kafka}]}}
`)
			set.Spec.Replicas = test.replicas
			members, err := membersOfSet(set, nil, claims)
			if err != nil {
				t.Fatalf("membersOfSet() failed: %v", err)
			}

			got := sliceutil.Map(members, (*Member).Name)
			if !slices.Equal(got, test.want) {
				t.Errorf("membersOfSet() = %v, want %v", got, test.want)
			}
		})
	}
}

func TestPendingClaimIsEmptyOnlyWithoutASource(t *testing.T) {
	tests := []struct {
		name         string
		claim        string
		wantNoVolume bool
	}{
		{
			name:         "pending",
			claim:        `{status: {phase: Pending}}`,
			wantNoVolume: true,
		},
		{
			name:         "lost",
			claim:        `{status: {phase: Lost}, spec: {volumeName: pv1}}`,
			wantNoVolume: true,
		},
		{
			name:         "pending with a volume",
			claim:        `{status: {phase: Pending}, spec: {volumeName: pv1}}`,
			wantNoVolume: false,
		},
		{
			name:         "pending with a snapshot",
			claim:        `{status: {phase: Pending}, spec: {dataSource: {name: snapshot}}}`,
			wantNoVolume: false,
		},
		{
			name:         "bound",
			claim:        `{status: {phase: Bound}}`,
			wantNoVolume: false,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			member := memberWithMounts(t, "mountPath: /data", "mountPath: /data")
			member.claims = map[string]*claim{"data-kafka-0": decodeYAML[claim](t, test.claim)}
			if got := member.HasNoVolume(); got != test.wantNoVolume {
				t.Errorf("with claim %s: HasNoVolume() = %t, want %t", test.claim, got, test.wantNoVolume)
			}
		})
	}
}

func TestClassifyContainer(t *testing.T) {
	const crashed = `, lastState: {terminated: {exitCode: 1}}`
	now := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)

	tests := []struct {
		name   string
		status string
		want   podstatus.State
	}{
		{
			name:   "initializing",
			status: `state: {waiting: {reason: PodInitializing}}`,
			want:   podstatus.Starting,
		},
		{
			name:   "image cannot be pulled",
			status: `state: {waiting: {reason: ImagePullBackOff}}` + crashed,
			want:   podstatus.Blocked,
		},
		{
			name:   "invalid configuration",
			status: `state: {waiting: {reason: CreateContainerConfigError}}`,
			want:   podstatus.Blocked,
		},
		{
			name:   "crash loop",
			status: `state: {waiting: {reason: CrashLoopBackOff}}` + crashed,
			want:   podstatus.Exited,
		},
		{
			name:   "terminated",
			status: `state: {terminated: {exitCode: 137}}`,
			want:   podstatus.Exited,
		},
		{
			name:   "running but not ready",
			status: `state: {running: {}}`,
			want:   podstatus.Starting,
		},
		{
			name:   "ready",
			status: `ready: true, state: {running: {startedAt: "2026-01-31T11:59:59Z"}}`,
			want:   podstatus.Ready,
		},
		{
			name:   "ready just after a crash",
			status: `ready: true, state: {running: {startedAt: "2026-01-31T11:59:59Z"}}` + crashed,
			want:   podstatus.Exited,
		},
		{
			name:   "ready long after a crash",
			status: `ready: true, state: {running: {startedAt: "2026-01-31T11:00:00Z"}}` + crashed,
			want:   podstatus.Ready,
		},
		{
			name:   "not ready long after an unrelated crash",
			status: `state: {running: {startedAt: "2026-01-31T11:00:00Z"}}` + crashed,
			want:   podstatus.Starting,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			status := decodeYAML[containerStatus](t, "{"+test.status+"}")
			if got, _ := classifyContainer(*status, now); got != test.want {
				t.Errorf("classifyContainer({%s}) = %s, want %s", test.status, got, test.want)
			}
		})
	}
}

func TestTooManyReplicasAreRefused(t *testing.T) {
	var set statefulSet
	set.Spec.Replicas = maxReplicas + 1
	if members, err := membersOfSet(&set, nil, nil); err == nil {
		t.Errorf("membersOfSet() returned %d members, want an error", len(members))
	}
}
