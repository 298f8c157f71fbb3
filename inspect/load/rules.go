package load

import "github.com/kraftctl/kraftctl/internal/finding"

// CorruptFile is the rule for damage in a metadata log directory, whichever command finds it.
var CorruptFile = finding.Register(finding.Rule{
	Slug:     "metadata-file-corrupt",
	Severity: finding.Error,
	What:     "A file in the metadata log directory is corrupt, truncated or missing.",
	Why:      "Metadata records may be lost, or the node may fail to start.",
	Fix:      "Run 'kraftctl doctor' with the log directories of all nodes to get the steps for the file.",
})
