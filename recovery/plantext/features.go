package plantext

import (
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// describeFeatures returns what the plan says about feature levels.
func describeFeatures(p *recovery.Plan) recovery.Sentences {
	var items recovery.Sentences
	var restored []string
	for _, feature := range p.Clients.Features {
		if feature.IsRestored {
			restored = append(restored, feature.String())
			continue
		}
		items.Addf("Clients use a feature that the recovered metadata lacks. On Kafka %s or later, enable it after "+
			"the brokers start, and before the consumers do:\n    %s",
			feature.FirstRelease(), kafkatool.AnyBroker.UpgradeFeature(feature.Name, feature.Level))
	}

	if len(restored) > 0 {
		items.Addf("The recovery keeps the feature levels that the brokers' disks show to be in use: %s. "+
			"Replacement nodes must run the same Kafka version as the brokers.", text.And(restored))
	}
	if p.TopicData.MetadataLoss == reconcile.Certain && !p.TopicData.HasOnlyStoppedBrokers() {
		items.Addf("Feature levels that were upgraded after the source log ends go back, which stops their clients. " +
			"To keep those in use, create the plan with the disks of all brokers, while they are stopped.")
	}
	return items
}
