package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
)

// ResponseError converts the error code and message of a response into an error, or nil for code 0.
// operation is the ACL operation on the cluster that the request requires, such as Describe,
// Alter or ClusterAction.
func (c *Cluster) ResponseError(server, operation string, code int16, message *string) error {
	switch code {
	case 0:
		return nil
	case kerr.ClusterAuthorizationFailed.Code:
		return c.permissionError(server, operation)
	}
	err := kerr.ErrorForCode(code)
	if detail := truncateMessage(message); detail != "" {
		err = fmt.Errorf("%s (%w)", detail, err)
	}
	return fault.New(fault.Failure, "", "%s: %w", server, err)
}

// maxMessageBytes is the length up to which text from a server is shown.
const maxMessageBytes = 500

// truncate limits the length of a string from a server, which is not trusted.
func truncate(s string) string {
	return s[:min(len(s), maxMessageBytes)]
}

// truncateMessage is like truncate, for a nullable string. It returns "" for nil.
func truncateMessage(message *string) string {
	if message == nil {
		return ""
	}
	return truncate(*message)
}

// permissionError returns the error for a missing permission, with the command that grants it.
func (c *Cluster) permissionError(server, operation string) error {
	principal := c.securityFor(server).principal
	admin := kafkatool.Connection{Address: "BROKER:9092", ConfigFile: "ADMIN.properties"}
	grant := admin.GrantOnCluster(principal, operation)
	denied := fault.New(fault.Usage, finding.FirstACLWarning+"; then ask an administrator to run: "+grant.String(),
		"%s: %s lacks the %s permission on the cluster", server, principal, operation)
	denied.HintCommand = grant.Args
	if operation == "ClusterAction" {
		denied.Details = []string{
			"A principal with ClusterAction can also act as a broker. Revoke the permission after use by running " +
				"the same command with --remove instead of --add.",
			"With the address of a broker, 'kraftctl status' and 'kraftctl doctor' do not need this permission.",
		}
	}
	return denied
}
