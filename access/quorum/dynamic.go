package quorum

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// MakeDynamic converts a static quorum to a dynamic one, and does nothing if it is already
// dynamic. The nodes keep running with their old configurations; [Change.Next] lists those
// that must be restarted.
func MakeDynamic(ctx context.Context, c *kafka.Cluster) (*Change, error) {
	return convert(ctx, c, applySteps)
}

// PreviewMakeDynamic returns what [MakeDynamic] would do. It changes nothing, and does not retry.
func PreviewMakeDynamic(ctx context.Context, c *kafka.Cluster) (*Change, error) {
	return convert(ctx, c, previewStep)
}

// convert passes the plan of the conversion to run, and adds the restart instructions to the result.
func convert(
	ctx context.Context, c *kafka.Cluster, run func(context.Context, *kafka.Cluster, planFunc) (*Change, error),
) (*Change, error) {
	// The restart instructions need the nodes of the quorum, so keep the last status.
	var lastStatus *Status
	change, err := run(ctx, c, func(s *Status) (*step, error) {
		lastStatus = s
		return planConversion(ctx, c, s)
	})
	if err != nil {
		return change, err
	}
	change.Next = restartInstructions(ctx, c, lastStatus)
	return change, nil
}

// planConversion returns the step that makes the quorum dynamic, or nil if it already is.
func planConversion(ctx context.Context, c *kafka.Cluster, s *Status) (*step, error) {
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
}

// checkConvertible checks that a voter is caught up and runs Kafka 4.1 or later. Kafka 3.9
// and 4.0 also advertise kraft.version 1, but ignore the upgrade.
func checkConvertible(ctx context.Context, c *kafka.Cluster, voter *Replica) error {
	if !voter.IsCaughtUp() {
		return fmt.Errorf("voter %d is not caught up with the leader; check that it is running", voter.ID)
	}
	servers := voter.Servers()
	if len(servers) == 0 {
		return fault.New(fault.Usage, "specify the address of a controller",
			"the cluster does not report an endpoint for controller %d", voter.ID)
	}

	versions, err := c.Versions(ctx, servers[0])
	if err != nil {
		return err
	}
	if slices.ContainsFunc(versions.SupportedFeatures, indicatesKafka40OrOlder) {
		return fault.New(fault.Usage, "upgrade all controllers to Kafka 4.1 or later first",
			"controller %d runs Kafka 4.0 or older, which cannot convert a static quorum to a dynamic quorum",
			voter.ID)
	}
	return nil
}

// indicatesKafka40OrOlder reports whether feature is metadata.version, and its highest
// supported level already existed in Kafka 4.0.
func indicatesKafka40OrOlder(feature kmsg.ApiVersionsResponseSupportedFeature) bool {
	if feature.Name != release.MetadataVersionFeature {
		return false
	}
	_, existsInKafka40 := release.V4_0.MetadataVersionAt(feature.MaxVersion)
	return existsInKafka40
}

// upgradeKRaftVersion asks server to set the kraft.version feature to 1.
func upgradeKRaftVersion(ctx context.Context, c *kafka.Cluster, server string) error {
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

// restartInstructions returns an instruction for each node that must be restarted without
// controller.quorum.voters.
func restartInstructions(ctx context.Context, c *kafka.Cluster, s *Status) []string {
	var instructions []string
	for _, id := range nodesToRestart(ctx, c, s) {
		instructions = append(instructions, fmt.Sprintf(
			"restart node %d with controller.quorum.bootstrap.servers=%s instead of %s, and wait until it is ready",
			id, s.BootstrapServers(), config.VotersKey))
	}
	return instructions
}

// nodesToRestart returns the nodes whose configuration may still have controller.quorum.voters:
// first the followers, then the leader, then the brokers. Brokers are included only if s came
// through a broker.
func nodesToRestart(ctx context.Context, c *kafka.Cluster, s *Status) []int32 {
	voters := sliceutil.Reject(s.Voters, func(voter Replica) bool { return voter.ID == s.LeaderID })
	if leader := s.Voter(s.LeaderID); leader != nil {
		voters = append(voters, *leader)
	}

	var outdated []int32
	for _, voter := range voters {
		isOutdated := func(server string) bool { return mayHaveStaticVoters(ctx, c, server, voter.ID) }
		if slices.ContainsFunc(voter.Servers(), isOutdated) {
			outdated = append(outdated, voter.ID)
		}
	}
	brokers, _ := queryNonVoters(ctx, c, s, kafka.Broker) // nil after an error
	for _, broker := range brokers {
		if mayHaveStaticVoters(ctx, c, kafka.Server(broker.Host, broker.Port), broker.NodeID) {
			outdated = append(outdated, broker.NodeID)
		}
	}
	return outdated
}

// mayHaveStaticVoters reports whether the node at server was started with
// controller.quorum.voters in its configuration file, or cannot be queried.
func mayHaveStaticVoters(ctx context.Context, c *kafka.Cluster, server string, id int32) bool {
	configs, err := c.BrokerConfigs(ctx, server, []int32{id}, config.VotersKey)
	return err != nil || configs[config.VotersKey].InFile
}
