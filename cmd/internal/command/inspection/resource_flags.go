package inspection

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/selector"
)

// resourceFlags lets a command that takes a path in the metadata accept the flags with which the
// other commands select the same resource.
type resourceFlags struct {
	topic     string
	partition string
	user      string
	broker    int32
}

// register adds the flags to cmd.
func (f *resourceFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.topic, "topic", "", "select this `topic` by name or ID (same as the path topic/NAME)")
	flags.StringVar(&f.partition, "partition", "",
		"select this `partition` (TOPIC-PARTITION, or a number with --topic)")
	flags.StringVar(&f.user, "user", "", "show only the entries of this `user` (same as the path user/NAME)")
	cli.RegisterNodeID(flags, &f.broker, "broker", "show only the broker with this `ID` (same as the path broker/ID)")
	cmd.MarkFlagsMutuallyExclusive("topic", "broker", "user")
	cmd.MarkFlagsMutuallyExclusive("partition", "broker", "user")
}

// pathOr returns the path that the flags select, or else passed, the path that the user has passed.
// Both can be empty. It returns a usage error if both are set.
func (f *resourceFlags) pathOr(passed string) (string, error) {
	topic, partition, err := parsePartition(f.topic, f.partition)
	if err != nil {
		return "", err
	}

	var path string
	switch {
	case partition != nil && topic == "":
		return "", cli.UsageError(errors.New("--partition with a number requires --topic"),
			"add --topic, or pass TOPIC-PARTITION, as in --partition orders-0")
	case partition != nil:
		path = fmt.Sprintf("topic/%s/%d", topic, *partition)
	case topic != "":
		path = "topic/" + topic
	case f.user != "":
		path = "user/" + f.user
	case f.broker != cli.NoNodeID:
		path = fmt.Sprintf("broker/%d", f.broker)
	default:
		return passed, nil
	}

	if passed != "" {
		return "", cli.UsageError(fmt.Errorf("expected one resource, but got %s and %s", passed, path),
			"remove either the path or the flag")
	}
	return path, nil
}

// parsePartition combines the values of --topic and --partition, which is a number or TOPIC-PARTITION.
// Both can be empty. partition is nil if partitionFlag is.
func parsePartition(topicFlag, partitionFlag string) (topic string, partition *int32, err error) {
	if partitionFlag == "" {
		return topicFlag, nil, nil
	}
	if number, err := strconv.ParseInt(partitionFlag, 10, 32); err == nil {
		return topicFlag, new(int32(number)), nil
	}

	topic, number, ok := selector.SplitTopicPartition(partitionFlag)
	if !ok {
		return "", nil, invalidPartitionError(partitionFlag)
	}
	if topicFlag != "" && topicFlag != topic {
		err := fmt.Errorf("--partition %s conflicts with --topic %s", partitionFlag, topicFlag)
		return "", nil, cli.UsageError(err, "remove --topic, or pass only the partition number to --partition")
	}
	return topic, &number, nil
}

func invalidPartitionError(value string) error {
	err := fmt.Errorf("invalid value %q for --partition: must be a number or TOPIC-PARTITION", value)
	return cli.UsageError(err, "for example, pass --partition 0 or --partition orders-0")
}
