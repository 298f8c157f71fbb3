package recovery

// ReportedOffsets holds the log start offsets and log end offsets that the partition leaders
// reported.
type ReportedOffsets struct {
	// Starts and Ends are keyed by TOPIC-PARTITION. They lack the partitions whose query failed.
	Starts map[string]int64
	Ends   map[string]int64
	// Failure is the first error of a query, or empty.
	Failure string
}
