package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/redact"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// maskResolvedValues replaces the values that the nodes get from config providers with their
// references; see [config.Verdict.Confidential].
func (r *Report) maskResolvedValues(cluster *facts.Cluster) {
	var files []*facts.Config
	var confidential []map[string]string
	for _, node := range cluster.Nodes {
		if file := node.Config.Value; file != nil && len(file.Resolved) > 0 {
			files = append(files, file)
			confidential = append(confidential, file.Confidential())
		}
	}
	if len(files) == 0 {
		return
	}

	mask := redact.NewMasker(confidential...)
	maskFinding := func(f *finding.Finding) {
		f.Message = mask(f.Message)
		f.Why = mask(f.Why)
		f.Evidence = sliceutil.Map(f.Evidence, mask)
		f.Related = slices.Clone(f.Related)
		for i, related := range f.Related {
			f.Related[i].Message = mask(related.Message)
			f.Related[i].Headline = mask(related.Headline)
		}

		// The fix for any other finding has such a value only by coincidence. The user name
		// "kafka" must not corrupt a command that has a path in /var/lib/kafka.
		isAboutResolvedKey := slices.ContainsFunc(files, func(file *facts.Config) bool {
			_, isResolved := file.Node.AsWritten(f.Key)
			return isResolved && !config.IsAddressKey(f.Key)
		})
		if isAboutResolvedKey {
			f.Fix = f.Fix.Mask(mask)
		}
	}

	for i := range r.Findings {
		maskFinding(&r.Findings[i])
	}
	for i := range r.Hazards {
		maskFinding(&r.Hazards[i].Finding)
	}
	for i := range r.NotChecked {
		r.NotChecked[i].What = mask(r.NotChecked[i].What)
		r.NotChecked[i].Because = mask(r.NotChecked[i].Because)
	}
	for i := range r.Nodes {
		r.Nodes[i].KafkaMessage = mask(r.Nodes[i].KafkaMessage)
	}
}
