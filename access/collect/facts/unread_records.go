package facts

import "github.com/kraftctl/kraftctl/kraft/metalog"

// UnreadRecordsReason returns why nothing may be concluded from metadata that lacks the given records.
func UnreadRecordsReason(records metalog.Extensions) Reason {
	return Reason{
		Cause:   UnreadRecords,
		Subject: "everything that depends on the cluster metadata",
		Message: "the metadata log is newer than this kraftctl, which cannot read " + records.String(),
		Hint:    "upgrade kraftctl",
	}
}
