package kafkatool

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// aclResourceFlags maps each resource type to its flag of kafka-acls.sh.
var aclResourceFlags = map[string]string{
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
	if _, isSupported := aclResourceFlags[acl.ResourceType]; !isSupported {
		return finding.Command{}
	}

	set := ACLSet{
		ResourceType:  acl.ResourceType,
		PatternType:   acl.PatternType,
		Permission:    acl.Permission,
		ResourceNames: []string{acl.ResourceName},
		Principals:    []string{acl.Principal},
		Hosts:         []string{acl.Host},
		Operations:    []string{acl.Operation},
	}
	return ifPrintable(c.command(aclsTool, set.args(action...)...))
}

// An ACLSet has an [ACL] for every combination of its resource names, principals, hosts and operations.
type ACLSet struct {
	ResourceType  string
	PatternType   string
	Permission    string
	ResourceNames []string
	Principals    []string
	Hosts         []string
	Operations    []string
}

// AddACLs returns the call that adds the ACLs in set. The tool must support the resource type.
func AddACLs(set ACLSet) Call { return Call{tool: aclsTool, Args: set.args("--add")} }

// args returns the arguments of kafka-acls.sh that apply action to the set.
func (s ACLSet) args(action ...string) []string {
	permissionFlag := "--" + strings.ToLower(s.Permission) // --allow or --deny
	args := slices.Clone(action)
	for _, principal := range s.Principals {
		args = append(args, permissionFlag+"-principal", principal)
	}

	// Without a host flag, the ACLs apply to all hosts.
	isForAllHosts := slices.Equal(s.Hosts, []string{"*"})
	if !isForAllHosts {
		for _, host := range s.Hosts {
			args = append(args, permissionFlag+"-host", host)
		}
	}

	for _, operation := range s.Operations {
		args = append(args, "--operation", operationName(operation))
	}

	for _, name := range s.ResourceNames {
		args = append(args, aclResourceFlags[s.ResourceType])
		if s.ResourceType != "CLUSTER" { // --cluster takes no name.
			args = append(args, name)
		}
	}
	if s.PatternType != "LITERAL" {
		args = append(args, "--resource-pattern-type", strings.ToLower(s.PatternType))
	}
	return args
}

// operationName converts a name such as DESCRIBE_CONFIGS to DescribeConfigs, the spelling
// in the help of kafka-acls.sh.
func operationName(operation string) string {
	words := strings.Split(operation, "_")
	for i, word := range words {
		if word != "" {
			words[i] = word[:1] + strings.ToLower(word[1:])
		}
	}
	return strings.Join(words, "")
}

// GrantOnCluster returns the command that allows an operation, such as "Describe", on the cluster.
func (c Connection) GrantOnCluster(principal, operation string) finding.Command {
	return c.command(aclsTool, "--add", "--cluster", "--operation", operation, "--allow-principal", principal)
}
