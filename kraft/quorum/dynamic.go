package quorum

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

const votersKey = "controller.quorum.voters"

// MakeDynamic converts a static quorum to a dynamic one, and does nothing if it is already
// dynamic. The nodes keep running with their old configurations; [Change.Next] lists those
// that must be restarted. If dryRun is true, the quorum is not changed.
func MakeDynamic(ctx context.Context, c *remote.Cluster, dryRun bool) (*Change, error) {
	var latest *Status // the status from which the last step was planned
	change, err := applySteps(ctx, c, dryRun, func(s *Status) (*step, error) {
		latest = s
		if s.IsDynamic() {
			return nil, nil
		}
		for i := range s.Voters {
			if err := checkConvertible(ctx, c, &s.Voters[i]); err != nil {
				return nil, err
			}
		}
		return &step{
			description: "upgrade kraft.version to 1, which stores the voters in the metadata log",
			apply:       func() error { return upgradeKRaftVersion(ctx, c, s.Answered) },
		}, nil
	})
	if err == nil {
		change.Next = restartInstructions(ctx, c, latest)
	}
	return change, err
}

// checkConvertible checks that a voter is caught up and runs Kafka 4.1 or later. Kafka 3.9
// and 4.0 also advertise kraft.version 1, but ignore the upgrade.
func checkConvertible(ctx context.Context, c *remote.Cluster, voter *Replica) error {
	if !voter.IsCaughtUp() {
		return fmt.Errorf("voter %d is not caught up with the leader; check that it is running", voter.ID)
	}
	servers := voter.Servers()
	if len(servers) == 0 {
		return fault.New(fault.Usage, "specify the address of a controller",
			"the cluster does not report an endpoint for controller %d", voter.ID)
	}

	// The highest supported metadata.version reveals the Kafka version.
	versions, err := c.Versions(ctx, servers[0])
	if err != nil {
		return err
	}
	for _, feature := range versions.SupportedFeatures {
		if feature.Name != release.MetadataVersionFeature {
			continue
		}
		if _, isKnownToKafka40 := release.V4_0.MetadataVersionAt(feature.MaxVersion); isKnownToKafka40 {
			return fault.New(fault.Usage, "upgrade all controllers to Kafka 4.1 or later first",
				"controller %d runs Kafka 4.0 or older, which cannot convert a static quorum to a dynamic quorum",
				voter.ID)
		}
	}
	return nil
}

// upgradeKRaftVersion asks server to set the kraft.version feature to 1.
func upgradeKRaftVersion(ctx context.Context, c *remote.Cluster, server string) error {
	const upgrade = 1 // as opposed to a safe or unsafe downgrade

	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{
		{Feature: release.KRaftVersionFeature, MaxVersionLevel: 1, UpgradeType: upgrade},
	}
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return err
	}
	return c.ResponseError(server, "Alter", resp.ErrorCode, resp.ErrorMessage)
}

// restartInstructions returns an instruction for each node whose configuration may still
// have controller.quorum.voters: first the followers, then the leader, then the brokers.
// Brokers are included only if s came through a broker.
func restartInstructions(ctx context.Context, c *remote.Cluster, s *Status) []string {
	voters := sliceutil.Reject(s.Voters, func(voter Replica) bool { return voter.ID == s.LeaderID })
	if leader := s.Voter(s.LeaderID); leader != nil {
		voters = append(voters, *leader)
	}

	var outdated []int32
	for _, voter := range voters {
		for _, server := range voter.Servers() {
			if mayHaveStaticVoters(ctx, c, server, voter.ID) {
				outdated = append(outdated, voter.ID)
			}
		}
	}
	for _, broker := range s.nonVoters(ctx, c, remote.Broker) {
		if mayHaveStaticVoters(ctx, c, remote.Server(broker.Host, broker.Port), broker.NodeID) {
			outdated = append(outdated, broker.NodeID)
		}
	}

	var instructions []string
	for _, id := range outdated {
		instructions = append(instructions, fmt.Sprintf(
			"restart node %d with controller.quorum.bootstrap.servers=%s instead of %s, and wait until it is ready",
			id, s.BootstrapServers(), votersKey))
	}
	return instructions
}

// mayHaveStaticVoters reports whether the node at server was started with
// controller.quorum.voters in its configuration file, or cannot be queried.
func mayHaveStaticVoters(ctx context.Context, c *remote.Cluster, server string, id int32) bool {
	configs, err := c.BrokerConfigs(ctx, server, []int32{id}, votersKey)
	return err != nil || configs[votersKey].InFile
}
