package inspect

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/format"
	changes "github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/inspect/shell"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// outputTable is the form with a line for each leaf.
const outputTable = "table"

func newInspectState(app *cli.App) *cobra.Command {
	var flags stateFlags
	cmd := &cobra.Command{
		Use:     "state DIR [PATH]",
		Aliases: []string{"tree", "cat"},
		Short:   "Show the cluster metadata at any offset or time",
		Long: `Show the cluster metadata, such as brokers, topics and configurations. By default, the command shows
the latest state. To see an earlier state, pass an offset or a time with --at.

DIR is a node's log directory, a backup archive, or a running cluster (kafka://HOST:PORT or
k8s://NAMESPACE/NAME).

Without PATH, the command prints an overview. PATH selects a part of the metadata:
  /                              everything
  /topics/byName/NAME/PARTITION  topics and partitions; you can also write just orders or orders-0
  /topics/byId/ID/PARTITION      topics and partitions, by topic ID
  /brokers/ID, /controllers/ID   registered nodes
  /quorum, /voters/ID            the controller quorum
  /features/NAME                 feature levels
  /configs/TYPE/NAME/KEY         dynamic configurations
  /quotas/ENTITY/KEY             client quotas
  /users/NAME/MECHANISM          SCRAM credentials
  /acls/ID, /tokens/ID           ACLs and delegation tokens
  /producerIds                   producer ID allocation
  /migration                     the state of the ZooKeeper migration
  /provenance                    the offset, epoch and time of the state that is shown

Omit the end of a path to select more. For example, /brokers shows all brokers.

If the log contains inconsistent records, such as a change to a partition that does not exist, the
command reports them on standard error.`,
		Example: `  kraftctl inspect state /var/lib/kafka
  kraftctl inspect state /var/lib/kafka /topics/byName/orders --at 2026-01-31T12:00:00Z
  kraftctl inspect state /var/lib/kafka /brokers --output json`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: fromLog(app, pathWords),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 2 {
				path := changes.Path(args[1])
				flags.noPartitions = !changes.Under("/topics", path) && !changes.Under(path, "/topics")
			}
			return withState(app, args[0], &flags, func(_ *Chronicle, img *image.Image) error {
				if len(args) == 1 {
					o := newOverview(img)
					return app.Print(o, func(out io.Writer) error { return writeOverview(out, img, &o) })
				}
				return printState(app, img, changes.Path(args[1]), flags.secrets)
			})
		},
	}
	flags.register(cmd)
	app.RegisterOutput(cmd, outputTable)
	return cmd
}

func printState(app *cli.App, img *image.Image, path string, secrets bool) error {
	root := img.Root()
	node := root.Find(path)
	if partition, ok := changes.PartitionPath(path); ok && node == nil && root.Find(partition) != nil {
		path = partition
		node = root.Find(partition)
	}
	if node == nil {
		return cli.UsageError(fmt.Errorf("path %s does not exist in the metadata at offset %d", path, img.Provenance.Offset), nearestHint(root, path))
	}
	switch app.Output {
	case cli.OutputText:
		session := &shell.Session{Root: node, Dir: "/", Secrets: secrets}
		return session.Run(app.Out, "tree", "/")
	case outputTable:
		out := bufio.NewWriter(app.Out)
		tab := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
		printLeaves(tab, path, node, secrets)
		return cmp.Or(tab.Flush(), out.Flush())
	}

	tree := treeEncoder{showSecrets: secrets}
	report := map[string]any{"version": 1, "path": path, "provenance": provenanceJSON(img), "data": tree.value(node)}
	return app.Print(encode.Sorted(report), nil)
}

// nearestHint names what there is on the way to a path that does not exist.
func nearestHint(root *image.Node, path string) string {
	at, node := "/", root
	for part := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		next := node.Child(part)
		if next == nil {
			break
		}
		at, node = image.Join(at, part), next
	}
	names := node.Sorted()
	if len(names) == 0 {
		return at + " has no entries"
	}
	const shown = 12
	if len(names) > shown {
		names = append(names[:shown:shown], "...")
	}
	return "the entries under " + at + " are: " + strings.Join(names, ", ")
}

// printLeaves prints a line for each leaf at or below a path.
func printLeaves(out io.Writer, path string, node *image.Node, secrets bool) {
	for _, name := range node.Sorted() {
		printLeaves(out, image.Join(path, name), node.Child(name), secrets)
	}
	values := text.Each(node.Fields(), func(f image.Field) string { return f.Line("=", secrets) })
	if len(values) > 0 {
		fmt.Fprintf(out, "%s\t%s\n", text.Escape(path), text.Escape(strings.Join(values, " ")))
	}
}

func provenanceJSON(img *image.Image) map[string]any {
	p := img.Provenance
	return map[string]any{"offset": p.Offset, "epoch": p.Epoch, "time": image.Time(p.Timestamp)}
}

type overview struct {
	Version    int                 `json:"version"`
	Offset     int64               `json:"offset"`
	Epoch      int32               `json:"epoch"`
	Time       string              `json:"time"`
	Leader     int32               `json:"leaderId"`
	KRaft      int16               `json:"kraftVersion"`
	Metadata   string              `json:"metadataVersion"`
	Features   []format.NamedLevel `json:"features"`
	Migration  string              `json:"migrationState,omitempty"`
	Voters     []int32             `json:"voterIds"`
	Brokers    map[string]int      `json:"brokerStates"`
	Controller []int32             `json:"controllerIds"`
	Topics     int                 `json:"topicCount"`
	partitionCounts
	Configs int `json:"configCount"`
	Quotas  int `json:"quotaCount"`
	Users   int `json:"userCount"`
	ACLs    int `json:"aclCount"`
	Tokens  int `json:"tokenCount"`
}

type partitionCounts struct {
	All             int `json:"partitionCount"`
	Offline         int `json:"offlineCount"`
	UnderReplicated int `json:"underReplicatedCount"`
	Reassigning     int `json:"reassigningCount"`
	Recovering      int `json:"recoveringCount"`
}

func newOverview(img *image.Image) overview {
	o := overview{
		Version: 1, Offset: img.Provenance.Offset, Epoch: img.Provenance.Epoch, Time: image.Time(img.Provenance.Timestamp),
		Leader: img.Leader.ID, KRaft: img.KRaftVersion, Metadata: metadataVersionName(img), Features: featureList(img),
		Voters: slices.AppendSeq([]int32{}, maps.Keys(img.Voters)), Brokers: map[string]int{}, Controller: slices.AppendSeq([]int32{}, maps.Keys(img.Controllers)),
		Topics: img.Topics.Len(), Configs: len(img.Configs), Quotas: len(img.Quotas), Users: len(img.Users), ACLs: len(img.ACLs), Tokens: len(img.Tokens),
	}
	slices.Sort(o.Voters)
	slices.Sort(o.Controller)
	if img.Migration != nil {
		o.Migration = image.Name(image.MigrationStates, *img.Migration)
	}
	for _, b := range img.Brokers {
		o.Brokers[b.State()]++
	}
	var one image.Partition // once, and not for each
	for id := range img.Topics.IDs() {
		for one = range img.Topics.ByID(id).Partitions() {
			o.count(&one)
		}
	}
	return o
}

func (c *partitionCounts) count(p *image.Partition) {
	c.All++
	for i, n := range []*int{&c.Offline, &c.UnderReplicated, &c.Reassigning, &c.Recovering} {
		if troubles[i].in(p) {
			*n++
		}
	}
}

// metadataVersionName returns the finalized metadata.version by name, or its level when no release has it.
func metadataVersionName(img *image.Image) string {
	level, ok := img.Features[image.MetadataVersionFeature]
	if !ok {
		return ""
	}
	if name := release.MetadataVersionName(level); name != "" {
		return name
	}
	return fmt.Sprint(level)
}

func writeOverview(out io.Writer, img *image.Image, o *overview) error {
	tab := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if img.Provenance.Timestamp == 0 { // that of bootstrap.checkpoint
		fmt.Fprintln(tab, "as of\tthe time of formatting (the node has never been started)")
	} else {
		fmt.Fprintf(tab, "as of\toffset %d, epoch %d, %s\n", o.Offset, o.Epoch, o.Time)
	}
	fmt.Fprintf(tab, "active controller\t%s\n", leaderText(img))
	fmt.Fprintf(tab, "metadata.version\t%s\n", o.Metadata)
	if features := featureTexts(o.Features); len(features) > 0 {
		fmt.Fprintf(tab, "features\t%s\n", strings.Join(features, ", "))
	}
	if o.Migration != "" && o.Migration != "NONE" {
		fmt.Fprintf(tab, "migration\t%s\n", o.Migration)
	}
	if len(o.Voters) > 0 {
		fmt.Fprintf(tab, "voters\t%s (kraft.version %d)\n", text.IDList(o.Voters), o.KRaft)
	}
	controllers := "none"
	if len(o.Controller) > 0 {
		controllers = text.IDList(o.Controller)
	}
	fmt.Fprintf(tab, "controllers\t%s\n", controllers)
	states := text.Each(slices.Sorted(maps.Keys(o.Brokers)), func(state string) string { return fmt.Sprintf("%d %s", o.Brokers[state], state) })
	fmt.Fprintf(tab, "brokers\t%s\n", cmp.Or(strings.Join(states, ", "), "none"))
	fmt.Fprintf(tab, "topics\t%d\n", o.Topics)
	p := o.partitionCounts
	fmt.Fprintf(tab, "partitions\t%d (%d offline, %d under-replicated, %d reassigning, %d recovering)\n",
		p.All, p.Offline, p.UnderReplicated, p.Reassigning, p.Recovering)
	fmt.Fprintf(tab, "other\t%s, %s, %s, %s, %s\n",
		text.Count(o.Configs, "resource")+" with dynamic configs", text.Count(o.Quotas, "quota entity"),
		text.Count(o.Users, "SCRAM credential"), text.Count(o.ACLs, "ACL"), text.Count(o.Tokens, "delegation token"))
	return tab.Flush()
}

func featureList(img *image.Image) []format.NamedLevel {
	list := []format.NamedLevel{}
	for _, name := range slices.Sorted(maps.Keys(img.Features)) {
		list = append(list, format.NamedLevel{Name: name, Level: img.Features[name]})
	}
	return list
}

func featureTexts(features []format.NamedLevel) []string {
	var texts []string
	for _, f := range features {
		if f.Name != image.MetadataVersionFeature {
			texts = append(texts, fmt.Sprintf("%s %d", text.Escape(f.Name), f.Level))
		}
	}
	return texts
}

// leaderText returns the active controller, its epoch, and since which offset, as far as that is known.
func leaderText(img *image.Image) string {
	l := img.Leader
	switch {
	case l.ID < 0:
		return "unknown (the available records contain no election)"
	case l.Offset < 0:
		return fmt.Sprintf("node %d, epoch %d (from the quorum-state file)", l.ID, l.Epoch)
	}
	return fmt.Sprintf("node %d, epoch %d, since offset %d", l.ID, l.Epoch, l.Offset)
}
