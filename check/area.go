package check

import "github.com/kraftctl/kraftctl/internal/finding"

// The groups of checks in the summary of doctor. Their values are part of the JSON output.
const (
	areaDirectories    finding.Area = "log directories"
	areaConfigurations finding.Area = "configurations"
	areaCertificates   finding.Area = "certificates"
	areaPods           finding.Area = "pods"
	areaNodes          finding.Area = "running nodes"
	areaControllers    finding.Area = "controllers"
	areaPartitions     finding.Area = "partitions"
	areaLogs           finding.Area = "logs"
)
