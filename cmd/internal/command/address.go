package command

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// hostPortList matches a comma-separated list of HOST:PORT addresses, as Kafka's tools take it.
var hostPortList = text.LazyRegexp(`^((\[[0-9A-Fa-f:.]+\]|[\w.-]+):\d{1,5}(,|$))+$`)

// withoutAddressArgument lists the commands that connect to a cluster but do not take its
// address as an argument.
var withoutAddressArgument = []string{"ensure", "restore", "recover", "quorum", "join"}

// acceptKafkaAddresses makes every command that takes kafka://HOST:PORT also accept the
// notations of Kafka's own tools: HOST:PORT, --bootstrap-controller and --bootstrap-server.
// The commands themselves only ever see the kafka:// form.
func acceptKafkaAddresses(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		acceptKafkaAddresses(sub)
	}
	connects := cmd.Flag("command-config") != nil
	if !connects || slices.Contains(withoutAddressArgument, cmd.Name()) {
		return
	}

	var controllers, servers string
	cmd.Flags().StringVar(&controllers, "bootstrap-controller", "",
		"connect to a running cluster at `HOST:PORT` (same as the argument kafka://HOST:PORT)")

	// In export, --bootstrap-server already is the address that the generated commands use.
	if cmd.Flag("bootstrap-server") == nil {
		cmd.Flags().StringVar(&servers, "bootstrap-server", "",
			"connect to a running cluster at `HOST:PORT` (alias of --bootstrap-controller)")
		cmd.MarkFlagsMutuallyExclusive("bootstrap-controller", "bootstrap-server")
	}

	// The later arguments of inspect are names, which may contain a colon, as in User:1000.
	takesNames := strings.HasPrefix(cmd.CommandPath(), cmd.Root().Name()+" inspect ")

	// The source is the first argument, except in export, where it follows the object type.
	sourceIndex := 0
	if cmd.Name() == "export" {
		sourceIndex = 1
	}

	type hook = func(*cobra.Command, []string) error
	withAddresses := func(next hook) hook {
		if next == nil {
			return nil
		}
		return func(cmd *cobra.Command, args []string) error {
			return next(cmd, normalizeAddresses(args, cmp.Or(controllers, servers), sourceIndex, takesNames))
		}
	}
	cmd.Args = withAddresses(cmd.Args)
	cmd.PreRunE = withAddresses(cmd.PreRunE)
	cmd.RunE = withAddresses(cmd.RunE)
}

// normalizeAddresses returns args with every address in the kafka:// form. bootstrap, the
// value of a --bootstrap flag, is inserted at sourceIndex, or appended if there are fewer
// arguments. If onlyFirst is set, the arguments after the first are left unchanged. An
// existing file takes precedence over an address of the same name.
func normalizeAddresses(args []string, bootstrap string, sourceIndex int, onlyFirst bool) []string {
	if bootstrap != "" {
		if !cli.IsCluster(bootstrap) {
			bootstrap = remote.Scheme + bootstrap
		}
		return slices.Insert(slices.Clone(args), min(sourceIndex, len(args)), bootstrap)
	}

	args = slices.Clone(args)
	for i, arg := range args {
		if i > 0 && onlyFirst {
			break
		}
		if !strings.Contains(arg, ":") || !hostPortList().MatchString(arg) {
			continue
		}
		if _, err := os.Lstat(arg); errors.Is(err, fs.ErrNotExist) {
			args[i] = remote.Scheme + arg
		}
	}
	return args
}
