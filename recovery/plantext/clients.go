package plantext

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
)

// maxListedGroups bounds the positions in the text of a plan. The JSON report lists all of them.
const maxListedGroups = 10

// writeClients writes the section on producers and consumers, if the recovery affects them.
func (w *planWriter) writeClients(p *recovery.Plan) {
	var items recovery.Sentences
	if ahead := p.Clients.GroupsAhead; len(ahead) > 0 {
		items = append(items, describeGroupsAhead(ahead))
	}
	if p.Clients.HasUnreadGroups {
		items.Addf("Not all committed offsets could be read. Consumer groups that are beyond the new end of a " +
			"partition will skip new records. Keep the producers stopped until 'kraftctl recover verify' has listed " +
			"those groups.")
	}
	if p.RequiresClientRestart() {
		items.Addf("Restart all clients after the recovery. " + recovery.WhyRestartClients)
	}
	items = append(items, describeFeatures(p)...)
	if p.MayRestoreCredentials() {
		items.Addf("Passwords, delegation tokens and ACLs that were revoked after the source log ends will work again.")
	}
	w.writeList("Clients", items)
}

// describeGroupsAhead returns a list item with the groups and the commands that reset them.
func describeGroupsAhead(ahead []kafka.GroupOffset) string {
	listed := ahead[:min(maxListedGroups, len(ahead))]

	lines := []string{"These groups would skip NEW records. Reset them after the brokers start, with their " +
		"consumers stopped, and before producers resume:"}
	for _, offset := range listed {
		lines = append(lines, "# "+replicadiff.DescribeGroupAhead(offset))
	}
	for _, command := range replicadiff.ResetGroups(listed, kafkatool.AnyBroker).Commands() {
		lines = append(lines, command.String())
	}
	if more := len(ahead) - len(listed); more > 0 {
		lines = append(lines, fmt.Sprintf("# 'kraftctl recover verify' also prints the commands for %s",
			text.Count(more, "more offset")))
	}
	return strings.Join(lines, "\n    ")
}
