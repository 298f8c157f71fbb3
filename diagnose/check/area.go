package check

import "github.com/kraftctl/kraftctl/internal/finding"

// The groups of checks in the summary of doctor. Their values are part of the JSON output.
const (
	AreaDirectories    finding.Area = "log directories"
	AreaMetadataLogs   finding.Area = "metadata logs" // only for a node whose replicas are unknown
	AreaConfigurations finding.Area = "configurations"
	AreaCertificates   finding.Area = "certificates"
	AreaPods           finding.Area = "pods"
	AreaNodes          finding.Area = "running nodes"
	AreaControllers    finding.Area = "controllers"
	AreaPartitions     finding.Area = "partitions"
	AreaEvents         finding.Area = "events of the last hour" // only for a running cluster
	AreaLogs           finding.Area = "logs"
)
