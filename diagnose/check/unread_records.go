// This file keeps the checks from relying on metadata that kraftctl has read only in part.

package check

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// NewerMetadataSubject names what is not checked in a log of a newer Kafka version that kraftctl can read.
const NewerMetadataSubject = "the new features in the metadata log"

// invalidatedBy reports whether a check cannot rely on metadata because of skipped records, and why.
func invalidatedBy(metadata *image.Image, c *Check) (reason facts.Reason, isInvalid bool) {
	if !metadata.IsIncomplete() {
		return facts.Reason{}, false
	}
	if hidden := metadata.HiddenChanges(); len(hidden) > 0 {
		return facts.UnreadRecordsReason(hidden), true
	}

	// The remaining records are about clients, such as ACLs, on which no hazard depends.
	if unread := metadata.UnreadRecords(); len(unread) > 0 && !c.FindsHazards {
		return facts.UnreadRecordsReason(unread), true
	}

	// Another distribution may keep topic records elsewhere than Kafka's own records suggest.
	if metadata.Extensions.Has(metalog.UnknownType) && c.Needs.Has(facts.KindReplicas) {
		return facts.Reason{
			Cause:   facts.NotAvailable,
			Subject: "whether the replicas match the cluster metadata",
			Message: "the metadata log has " + metadata.Extensions.Records().String(),
		}, true
	}
	return facts.Reason{}, false
}
