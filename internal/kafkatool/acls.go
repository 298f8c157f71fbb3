package kafkatool

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// ACLResourceFlags maps each resource type to its flag of kafka-acls.sh.
var ACLResourceFlags = map[string]string{
	"TOPIC":            "--topic",
	"GROUP":            "--group",
	"CLUSTER":          "--cluster",
	"TRANSACTIONAL_ID": "--transactional-id",
	"DELEGATION_TOKEN": "--delegation-token",
	"USER":             "--user-principal",
}

// An ACL uses the names of Kafka's enums, such as TOPIC, LITERAL, CLUSTER_ACTION and ALLOW.
type ACL struct {
	ResourceType string
	ResourceName string
	PatternType  string
	Principal    string
	Host         string
	Operation    string
	Permission   string
}

// AddACL returns the command that adds acl, or no command if the tool cannot express the ACL.
func (c Connection) AddACL(acl ACL) finding.Command { return c.changeACL(acl, "--add") }

// RemoveACL is like [Connection.AddACL], but the command removes acl without a prompt.
func (c Connection) RemoveACL(acl ACL) finding.Command {
	return c.changeACL(acl, "--remove", "--force")
}

func (c Connection) changeACL(acl ACL, action ...string) finding.Command {
	resourceFlag, isSupported := ACLResourceFlags[acl.ResourceType]
	if !isSupported {
		return finding.Command{}
	}

	flagPrefix := "--" + strings.ToLower(acl.Permission) // --allow or --deny
	args := slices.Concat(action, []string{flagPrefix + "-principal", acl.Principal})
	if acl.Host != "*" {
		args = append(args, flagPrefix+"-host", acl.Host)
	}

	// The tool spells CLUSTER_ACTION as ClusterAction, and ignores case.
	args = append(args, "--operation", strings.ToLower(strings.ReplaceAll(acl.Operation, "_", "")), resourceFlag)
	if acl.ResourceType != "CLUSTER" {
		args = append(args, acl.ResourceName)
	}
	if acl.PatternType != "LITERAL" {
		args = append(args, "--resource-pattern-type", strings.ToLower(acl.PatternType))
	}
	return ifPrintable(c.command(ACLs, args...))
}

// GrantOnCluster returns the command that allows an operation, such as "Describe", on the cluster.
func (c Connection) GrantOnCluster(principal, operation string) finding.Command {
	return c.command(ACLs, "--add", "--cluster", "--operation", operation, "--allow-principal", principal)
}
