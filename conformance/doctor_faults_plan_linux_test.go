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
)

// This file draws the conditions of a number.

// A clusterEvent is a fault, a routine operation or nothing at all.
type clusterEvent struct {
	name   string
	run    func(*faultCluster, *testing.T)
	target targetKind
	effect eventEffect

	// isSudden is true if the quorum stops committing at once, before Kafka detects the fault.
	isSudden bool

	// What the event requires of the cluster.
	needsFollowers bool
	ownJVM         bool // the target does not run in the shared JVM
	twoDisks       bool
	spareBroker    bool
}

// targetKind is the kind of node that an event strikes.
type targetKind int

const (
	anyNode targetKind = iota
	anyBroker
	dedicatedBroker
	activeController
	followingController
	majorityOfVoters
)

// eventEffect is what an event has done to its targets once the cluster has settled.
type eventEffect int

const (
	hasNoEffect       eventEffect = iota
	retiresBroker                 // the broker is stopped, and has no replicas
	silencesNode                  // the node is stopped or hung
	isolatesNode                  // clients reach the node, but the quorum does not
	stallsBroker                  // the broker applies no metadata
	stallsQuorum                  // the leader answers fetches, but appends no records
	failsDisk                     // some replicas are offline
	blocksVoterPort               // the voter still fetches
	dropsClientPort               // for the clients and kraftctl, but not for the other brokers
	refusesClientPort             // likewise
	hidesAllBrokers               // no advertised address works for the clients and kraftctl
)

var (
	noEvent = clusterEvent{name: "no fault", run: func(*faultCluster, *testing.T) {}}

	routineEvents = []clusterEvent{
		{name: "new topic", run: (*faultCluster).addTopic},
		{name: "restarted node", run: (*faultCluster).restartTarget},
		{name: "reassignment", run: (*faultCluster).reassign, spareBroker: true},
		{
			name: "decommissioned broker", run: (*faultCluster).decommission,
			target: dedicatedBroker, effect: retiresBroker, spareBroker: true,
		},
		{
			name: "unregistered broker", run: (*faultCluster).unregister,
			target: dedicatedBroker, effect: retiresBroker, spareBroker: true,
		},
	}

	faultEvents = []clusterEvent{
		{name: "killed broker", run: (*faultCluster).killTargets, target: anyBroker, effect: silencesNode},
		{name: "hung broker", run: (*faultCluster).freezeTarget, target: anyBroker, effect: silencesNode, ownJVM: true},
		{
			name: "hung active controller", run: (*faultCluster).freezeTarget,
			target: activeController, effect: silencesNode, isSudden: true, ownJVM: true,
		},
		{
			name: "stuck controller thread", run: (*faultCluster).stallController,
			target: activeController, effect: stallsQuorum, isSudden: true,
		},
		{
			name: "stopped minority", run: (*faultCluster).killTargets,
			target: followingController, effect: silencesNode, needsFollowers: true,
		},
		{
			name: "stopped majority", run: (*faultCluster).killTargets,
			target: majorityOfVoters, effect: silencesNode, isSudden: true,
		},
		{name: "cut-off node", run: (*faultCluster).cutOffTarget, effect: isolatesNode, needsFollowers: true},
		{name: "stalled metadata loader", run: (*faultCluster).stallLoader, target: anyBroker, effect: stallsBroker},
		{name: "offline disk", run: (*faultCluster).failDisk, target: anyBroker, effect: failsDisk, twoDisks: true},
		{
			name: "blocked controller port", run: (*faultCluster).blockControllerPort,
			target: followingController, effect: blocksVoterPort, needsFollowers: true,
		},
		{
			name: "client port drops packets", run: (*faultCluster).dropClientPort,
			target: anyBroker, effect: dropsClientPort,
		},
		{
			name: "client port refuses connections", run: (*faultCluster).refuseClientPort,
			target: anyBroker, effect: refusesClientPort,
		},
		{
			name: "unreachable advertised addresses", run: (*faultCluster).blockAdvertisedAddresses,
			target: anyBroker, effect: hidesAllBrokers,
		},
	}
)

// An initialSetting is wrong from the start of the cluster.
type initialSetting string

const (
	soundSettings initialSetting = "no wrong setting"

	// No consumer group can work.
	tooManyOffsetReplicas initialSetting = "offsets.topic.replication.factor above the number of brokers"

	// These settings stop clients only once a broker fails.
	soleReplica     initialSetting = "a topic with 1 replica"
	everyReplicaISR initialSetting = "min.insync.replicas equal to the replication factor"

	// This setting only deserves advice.
	uncleanElections initialSetting = "unclean.leader.election.enable=true"
)

// A brokerRoute is the kind of address at which the clients and kraftctl first contact a broker.
type brokerRoute string

const (
	advertisedRoute brokerRoute = "its advertised address"
	remoteRoute     brokerRoute = "a remote address"
	forwardedRoute  brokerRoute = "a port-forward"
)

// controllerAccess is what the controllers' ports do with connections from kraftctl.
type controllerAccess string

const (
	controllersAccept controllerAccess = "controllers reachable"
	controllersRefuse controllerAccess = "controllers refuse connections"
	controllersDrop   controllerAccess = "controllers behind a firewall"
)

// A faultPlan has all conditions of a number.
type faultPlan struct {
	shape    clusterTopology
	replicas int // of each partition; the number of brokers without the spare broker
	leaderID int // the active controller before the event
	setting  initialSetting
	hasSASL  bool

	event        clusterEvent
	targetIDs    []int
	dropsPackets bool // otherwise, a blocked port refuses connections, unless the event says which

	roundTrip        time.Duration
	access           controllerAccess
	route            brokerRoute
	passedID         int
	passesController bool // kraftctl gets the address of the node's controller, not that of its broker
}

// planFault draws each condition independently. It changes a drawn value only if the combination
// cannot exist, such as a minority of one voter.
func planFault(number int) faultPlan {
	random := randomStream(number, damageStream)
	oneOf := func(values ...int) int { return pickOne(random, values) }
	events := slices.Concat([]clusterEvent{noEvent, noEvent}, routineEvents, faultEvents)
	p := faultPlan{
		event:    pickOne(random, events),
		replicas: oneOf(1, 2, 3, 3),
		shape: clusterTopology{
			version:  pickOne(random, []string{"3.9.2", "4.3.1"}),
			voters:   oneOf(1, 3, 3, 3),
			combined: happens(random, 50),
			dynamic:  happens(random, 50),
			logDirs:  1,
		},
		setting: pickOne(random, []initialSetting{
			soundSettings, soundSettings, tooManyOffsetReplicas, soleReplica, everyReplicaISR, uncleanElections,
		}),
		hasSASL:      happens(random, 50),
		dropsPackets: happens(random, 50),
		roundTrip:    time.Duration(oneOf(0, 0, 150, 300)) * time.Millisecond,
		access:       pickOne(random, []controllerAccess{controllersAccept, controllersRefuse, controllersDrop}),
		route:        pickOne(random, []brokerRoute{advertisedRoute, advertisedRoute, remoteRoute, forwardedRoute}),
	}
	prefersTarget := happens(random, 25)
	prefersController := happens(random, 30)

	p.fitToEvent()
	p.leaderID = 1 + random.IntN(p.shape.voters)
	p.targetIDs = p.drawTargets(random)
	p.drawAddress(random, prefersTarget, prefersController)
	return p
}

func (p *faultPlan) fitToEvent() {
	p.shape.brokers = p.replicas
	p.shape.spareBroker = p.event.spareBroker
	if p.event.needsFollowers {
		p.shape.voters = 3
	}
	if p.event.twoDisks {
		// A broker exits if the disk with its metadata log fails.
		p.shape.logDirs = 2
		p.shape.metadataDisk = true
	}
	if p.event.effect == hidesAllBrokers && p.route == advertisedRoute {
		p.route = remoteRoute
	}
}

// nodeIDs returns the IDs of the nodes whose process.roles contain a text.
func (p *faultPlan) nodeIDs(role string) []int {
	var ids []int
	for i, roles := range p.shape.roles() {
		if strings.Contains(roles, role) {
			ids = append(ids, i+1)
		}
	}
	return ids
}

func (p *faultPlan) isTarget(id int) bool { return slices.Contains(p.targetIDs, id) }

func (p *faultPlan) isVoter(id int) bool { return id <= p.shape.voters }

func (p *faultPlan) isBroker(id int) bool { return slices.Contains(p.nodeIDs("broker"), id) }

func (p *faultPlan) drawTargets(random *rand.Rand) []int {
	candidates := p.nodeIDs("")
	switch p.event.target {
	case anyBroker:
		candidates = p.nodeIDs("broker")
	case dedicatedBroker:
		candidates = sliceutil.Reject(candidates, p.isVoter)
	case activeController:
		candidates = []int{p.leaderID}
	case followingController:
		candidates = sliceutil.Reject(p.nodeIDs("controller"), func(id int) bool { return id == p.leaderID })
	case majorityOfVoters:
		return shuffled(random, p.nodeIDs("controller"))[:p.shape.voters/2+1]
	}
	return []int{pickOne(random, candidates)}
}

// drawAddress selects the address that kraftctl gets. A preference yields if no node satisfies it.
func (p *faultPlan) drawAddress(random *rand.Rand, prefersTarget, prefersController bool) {
	candidates := p.nodeIDs("")
	narrow := func(keep func(int) bool) {
		if slices.ContainsFunc(candidates, keep) {
			candidates = sliceutil.Filter(candidates, keep)
		}
	}
	narrow(func(id int) bool { return p.isTarget(id) == prefersTarget })
	if prefersController {
		narrow(p.isVoter)
	} else {
		narrow(p.isBroker)
	}

	p.passedID = pickOne(random, candidates)
	p.passesController = !p.isBroker(p.passedID) || prefersController && p.isVoter(p.passedID)
	if p.passesController {
		p.access = controllersAccept
	}
}

func (p *faultPlan) String() string {
	event := p.event.name
	if p.event.effect != hasNoEffect && p.event.effect != hidesAllBrokers {
		for _, id := range p.targetIDs {
			event += fmt.Sprintf(", node %d (%s)", id, p.shape.roles()[id-1])
		}
	}
	address := fmt.Sprintf("broker %d at %s", p.passedID, p.route)
	if p.passesController {
		address = fmt.Sprint("controller ", p.passedID)
	}
	protocol := "PLAINTEXT"
	if p.hasSASL {
		protocol = "SASL"
	}
	return fmt.Sprintf("%s, brokers: %d, %v, leader %d | %s | %s | through %s, %s, %s, round trip %v",
		p.shape.version, len(p.nodeIDs("broker")), p.shape, p.leaderID, p.setting, event,
		address, p.access, protocol, p.roundTrip)
}

// TestFaultPlansAreIndependent checks that every event meets every value of the other conditions.
func TestFaultPlansAreIndependent(t *testing.T) {
	conditionsByEvent := map[string]map[string]bool{}
	allConditions := map[string]bool{}
	for number := 1; number <= 2000; number++ {
		p := planFault(number)
		if conditionsByEvent[p.event.name] == nil {
			conditionsByEvent[p.event.name] = map[string]bool{}
		}
		for _, condition := range []string{
			p.shape.version, string(p.setting), string(p.access), p.roundTrip.String(),
			fmt.Sprint("replicas: ", p.replicas),
			fmt.Sprint("SASL: ", p.hasSASL),
			fmt.Sprint("passes a target: ", p.isTarget(p.passedID)),
			fmt.Sprint("passes a controller: ", p.passesController),
		} {
			conditionsByEvent[p.event.name][condition] = true
			allConditions[condition] = true
		}
	}

	for _, event := range slices.Concat([]clusterEvent{noEvent}, routineEvents, faultEvents) {
		for condition := range allConditions {
			if !conditionsByEvent[event.name][condition] {
				t.Errorf("no number combines %q with %q", event.name, condition)
			}
		}
	}
}
