package kube

import (
	"encoding/json"
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// strimziObjects are the objects of a cluster with broker 0, which has two volumes, and
// controller 1. testdata/strimzi.json has them as Strimzi 1.2.0 created them, with fewer fields.
type strimziObjects struct {
	cluster    *StrimziCluster
	pods       []*pod
	claims     []*claim
	configMaps []*configMap
}

func loadStrimziObjects(t *testing.T) *strimziObjects {
	t.Helper()
	return &strimziObjects{
		cluster: &StrimziCluster{
			Name:  "shop",
			Kafka: loadKind[StrimziResource](t, "Kafka")[0],
			Pools: loadKind[StrimziResource](t, "KafkaNodePool"),
		},
		pods:       loadKind[pod](t, "Pod"),
		claims:     loadKind[claim](t, "PersistentVolumeClaim"),
		configMaps: loadKind[configMap](t, "ConfigMap"),
	}
}

// loadKind returns the objects of one kind in testdata/strimzi.json.
func loadKind[T any](t *testing.T, kind string) []*T {
	t.Helper()
	data, err := os.ReadFile("testdata/strimzi.json")
	if err != nil {
		t.Fatal(err)
	}
	var objects []*T
	for _, raw := range *decodeYAML[[]json.RawMessage](t, string(data)) {
		if decodeObject(raw)["kind"] == kind {
			objects = append(objects, decodeYAML[T](t, string(raw)))
		}
	}
	return objects
}

// addClaim adds a claim with the labels that the operator sets.
func (o *strimziObjects) addClaim(name, cluster, pool string) {
	labels := map[string]string{strimziClusterLabel: cluster, strimziPoolLabel: pool}
	o.claims = append(o.claims, &claim{Metadata: objectMeta{Name: name, Labels: labels}})
}

// workload does with the objects what [Client.Find] does after it has read them.
func (o *strimziObjects) workload(t *testing.T) *Workload {
	t.Helper()
	members, err := o.cluster.members("kafka", o.pods, o.claims)
	if err != nil {
		t.Fatal(err)
	}
	w := &Workload{Kind: Strimzi, Members: members, Strimzi: o.cluster, configMaps: o.configMaps}
	w.setClaims(o.claims)
	for _, member := range members {
		member.Config = member.deriveConfig(o.configMaps)
	}
	w.dropRemovedNodes()
	return w
}

func TestMembersOfStrimziCluster(t *testing.T) {
	both := []string{"shop-broker-0", "shop-controller-1"}
	tests := []struct {
		name         string
		change       func(*strimziObjects) // applied after the pods were removed
		wantMembers  []string
		wantLeftover []string
	}{
		{name: "pools and claims", change: func(*strimziObjects) {}, wantMembers: both},
		{name: "only pools", change: func(o *strimziObjects) { o.claims = nil }, wantMembers: both},
		{
			name:        "only claims",
			change:      func(o *strimziObjects) { o.cluster = &StrimziCluster{Name: "shop"} },
			wantMembers: both,
		},
		{
			name:        "pool without a status",
			change:      func(o *strimziObjects) { o.cluster.Pools[0].NodeIDs = nil },
			wantMembers: both,
		},
		{
			name: "claims of a cluster with a similar name",
			change: func(o *strimziObjects) {
				o.cluster.Pools = nil
				o.addClaim("data-0-shop-broker-eu-5", "shop-broker", "eu")
			},
			wantMembers: both,
		},
		{
			name: "removed node and volume",
			change: func(o *strimziObjects) {
				o.addClaim("data-0-shop-broker-2", "shop", "broker")
				o.addClaim("data-7-shop-broker-0", "shop", "broker")
			},
			wantMembers:  both,
			wantLeftover: []string{"data-0-shop-broker-2", "data-7-shop-broker-0"},
		},
		{
			name: "removed node and unreadable pools",
			change: func(o *strimziObjects) {
				o.cluster = &StrimziCluster{Name: "shop", PoolsErr: errors.New("denied")}
				o.addClaim("data-0-shop-broker-2", "shop", "broker")
			},
			wantMembers:  both,
			wantLeftover: []string{"data-0-shop-broker-2"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			objects := loadStrimziObjects(t)
			objects.pods = nil
			test.change(objects)

			w := objects.workload(t)
			if got := sliceutil.Map(w.Members, (*Member).Name); !slices.Equal(got, test.wantMembers) {
				t.Errorf("members = %q, want %q", got, test.wantMembers)
			}
			if got := w.LeftoverClaims(); !slices.Equal(got, test.wantLeftover) {
				t.Errorf("LeftoverClaims() = %q, want %q", got, test.wantLeftover)
			}
		})
	}
}

func TestAbsentStrimziPodIsReadLikeTheRealOne(t *testing.T) {
	objects := loadStrimziObjects(t)
	running := objects.workload(t)
	objects.pods = nil

	for i, absent := range objects.workload(t).Members {
		present := running.Members[i]
		if absent.HasPod || !present.HasPod || absent.Config == nil {
			t.Fatalf("%s: want a configuration, and HasPod only if the pod exists", absent.Name())
		}

		describe := func(member *Member) (map[string]any, *CollectRequest) {
			h := member.newHelper("helper", "image", readAccess, time.Minute)
			request, err := member.collectRequest(&h.container, readAccess)
			if err != nil {
				t.Fatal(err)
			}
			return member.temporaryPod("helper", h), request
		}
		gotPod, gotRequest := describe(absent)
		wantPod, wantRequest := describe(present)
		if !reflect.DeepEqual(gotPod, wantPod) || !reflect.DeepEqual(gotRequest, wantRequest) {
			t.Errorf("%s is read with\n%v\n%+v\nwant\n%v\n%+v", absent.Name(), gotPod, gotRequest, wantPod, wantRequest)
		}
	}
}

func TestAbsentStrimziPodUsesTheTemplates(t *testing.T) {
	objects := loadStrimziObjects(t)
	objects.pods = nil
	objects.cluster.Kafka = decodeYAML[StrimziResource](t,
		`spec: {kafka: {template: {pod: {securityContext: {runAsUser: 7}}}}}`)
	objects.cluster.Pools[1].template.Pod = map[string]any{"securityContext": map[string]any{"runAsUser": 8}}

	users := sliceutil.Map(objects.workload(t).Members, func(member *Member) int64 {
		return *helperContainer(member, readAccess).SecurityContext.RunAsUser
	})
	if want := []int64{7, 8}; !slices.Equal(users, want) {
		t.Errorf("the helpers run as users %v, want %v", users, want)
	}
}

func TestStrimziClusterWithoutNodesReportsItsCondition(t *testing.T) {
	kafka := decodeYAML[StrimziResource](t, `
status:
  conditions: [{type: NotReady, status: "True", reason: InvalidResourceException, message: ssl.key.password=hunter2}]`)

	err := (&StrimziCluster{Name: "shop", Kafka: kafka}).explainNoMembers()
	hasReason := err != nil && strings.Contains(err.Error(), "InvalidResourceException")
	if !hasReason || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("explainNoMembers() = %v, want the reason without the password", err)
	}
}

func TestUnusedControllerClaims(t *testing.T) {
	objects := loadStrimziObjects(t)
	objects.addClaim("data-0-shop-broker-2", "shop", "broker")
	objects.addClaim("data-shop-controller-3", "shop", "controller")
	objects.addClaim("data-7-shop-controller-1", "shop", "controller")
	objects.addClaim("data-shop-gone-4", "shop", "gone")
	objects.addClaim("data-other-controller-5", "other", "controller")
	w := objects.workload(t)
	w.client = &Client{}

	got := w.describeStrimzi()
	want := []string{"data-7-shop-controller-1", "data-shop-controller-3", "data-shop-gone-4"}
	if got.AreClaimsUnknown || !slices.Equal(got.UnusedControllerClaims, want) {
		t.Errorf("describeStrimzi() = %+v, want the unused claims %q", got, want)
	}

	w.ClaimsErr = errors.New("denied")
	if got := w.describeStrimzi(); !got.AreClaimsUnknown {
		t.Errorf("describeStrimzi() = %+v, want unknown claims if they cannot be listed", got)
	}
}
