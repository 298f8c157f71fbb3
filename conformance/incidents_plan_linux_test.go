//go:build conformance && linux

package conformance

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/incident"
)

// This file draws the cluster and the faults of a seed.

const faultsPerIncident = 3

// firstHealthySeed and all higher seeds have no faults.
const firstHealthySeed = 9001

// overlappingFaults can begin while another one of them lasts.
var overlappingFaults = []incident.FaultKind{
	incident.Kill, incident.Freeze, incident.KillAndRestart, incident.ControlledStop,
	incident.FailedDirectory, incident.LostDisk, incident.LostMajority,
}

var incidentFaults = append([]incident.FaultKind{
	incident.RollingRestart, incident.UncleanElection, incident.Reassignment, incident.ClusterStop,
	incident.PowerFailure, incident.SlowFollower, incident.BrokenLink, incident.LateCrash,
}, overlappingFaults...)

// A plannedFault is one fault of an incident.
type plannedFault struct {
	kind    incident.FaultKind
	nodeIDs []int // empty if the fault concerns all nodes, or a partition
	ownJVM  bool  // the nodes are processes of their own, so that real signals strike them
}

// An incidentPlan has all conditions of a seed.
type incidentPlan struct {
	shape          clusterTopology
	isMinISRInLog  bool // otherwise, only the brokers' files have the default
	sessionTimeout time.Duration

	episodes     [][]plannedFault // the faults of an episode overlap
	endsDegraded bool             // the disks are copied before the last episode is repaired
}

// faultKindAt returns an element of an endless sequence, in which each run of len(incidentFaults)
// elements has every kind once.
func faultKindAt(index int) incident.FaultKind {
	round := shuffled(randomStream(index/len(incidentFaults), historyStream), incidentFaults)
	return round[index%len(incidentFaults)]
}

func planIncident(seed int) incidentPlan {
	random := randomStream(seed, damageStream)
	p := incidentPlan{
		shape: clusterTopology{
			version:     []string{"3.9.2", newestVersion}[seed%2],
			voters:      3,
			combined:    happens(random, 75),
			dynamic:     happens(random, 50),
			spareBroker: happens(random, 25),

			// A broker exits if the disk with its metadata log fails.
			logDirs:      2,
			metadataDisk: true,
		},
		isMinISRInLog:  happens(random, 50),
		sessionTimeout: pickOne(random, []time.Duration{9, 9, 9, 12}) * time.Second,
		endsDegraded:   happens(random, 40),
	}
	if seed >= firstHealthySeed {
		return p
	}

	var kinds []incident.FaultKind
	for i := range faultsPerIncident {
		kinds = append(kinds, faultKindAt(seed*faultsPerIncident+i))
	}
	if slices.Contains(kinds, incident.LateCrash) {
		p.shape.combined = false // the brokers must outlive the quorum
	}

	for _, kind := range kinds {
		last := len(p.episodes) - 1
		canOverlap := last >= 0 && len(p.episodes[last]) == 1 &&
			slices.Contains(overlappingFaults, kind) && slices.Contains(overlappingFaults, p.episodes[last][0].kind)
		if canOverlap && kind != p.episodes[last][0].kind && happens(random, 70) {
			p.episodes[last] = append(p.episodes[last], p.drawFault(random, kind, p.episodes[last][0].nodeIDs))
		} else {
			p.episodes = append(p.episodes, []plannedFault{p.drawFault(random, kind, nil)})
		}
	}
	return p
}

// drawFault selects the nodes of a fault among those that are not taken.
func (p *incidentPlan) drawFault(random *rand.Rand, kind incident.FaultKind, taken []int) plannedFault {
	draw := func(role string, count int) []int {
		var ids []int
		for i, roles := range p.shape.roles() {
			if strings.Contains(roles, role) && !slices.Contains(taken, i+1) {
				ids = append(ids, i+1)
			}
		}
		return shuffled(random, ids)[:count]
	}

	fault := plannedFault{kind: kind}
	switch kind {
	case incident.Kill, incident.Freeze:
		fault.nodeIDs = draw(pickOne(random, []string{"broker", "broker", ""}), 1)
		fault.ownJVM = kind == incident.Freeze || happens(random, 50)
	case incident.KillAndRestart, incident.ControlledStop, incident.FailedDirectory, incident.LostDisk,
		incident.SlowFollower, incident.LateCrash:
		fault.nodeIDs = draw("broker", 1)
	case incident.BrokenLink:
		fault.nodeIDs = draw("broker", 1+random.IntN(2))
	case incident.LostMajority:
		fault.nodeIDs = draw("controller", p.shape.voters/2+1)
	}
	return fault
}

// interruptsLinks reports whether a fault needs [brokerLinks].
func (p *incidentPlan) interruptsLinks() bool {
	return slices.ContainsFunc(slices.Concat(p.episodes...), func(f plannedFault) bool {
		return f.kind == incident.SlowFollower || f.kind == incident.BrokenLink
	})
}

func (p *incidentPlan) String() string {
	minISR := "files"
	if p.isMinISRInLog {
		minISR = "log"
	}
	episodes := sliceutil.Map(p.episodes, func(faults []plannedFault) string {
		return strings.Join(sliceutil.Map(faults, func(f plannedFault) string {
			return strings.TrimSuffix(fmt.Sprint(f.kind, " ", f.nodeIDs), " []")
		}), " + ")
	})
	return fmt.Sprintf("%s, %v, minimum ISR in the %s, session %v | %s",
		p.shape.version, p.shape, minISR, p.sessionTimeout, strings.Join(episodes, "; "))
}

func TestIncidentFaultsAreEquallyFrequent(t *testing.T) {
	counts := map[incident.FaultKind]int{}
	overlaps := 0
	for seed := len(incidentFaults); seed < 11*len(incidentFaults); seed++ {
		for _, episode := range planIncident(seed).episodes {
			overlaps += len(episode) - 1
			for _, fault := range episode {
				counts[fault.kind]++
			}
		}
	}
	for _, kind := range incidentFaults {
		if want := 10 * faultsPerIncident; counts[kind] != want {
			t.Errorf("got %d faults of the kind %q, want %d", counts[kind], kind, want)
		}
	}
	if overlaps == 0 {
		t.Error("got no overlapping faults, want some")
	}
}
