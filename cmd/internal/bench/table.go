//go:build unix

package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// notMeasured fills a cell without a value.
const notMeasured = "–"

// table prints results as Markdown, each row as soon as it is known. Times are medians, and
// memory is the highest peak of any run.
type table struct {
	out       io.Writer
	withOther bool // the table has columns for the other build
	withKafka bool // the table has columns for Kafka's tools
}

// newTable prints the header, with columns for the programs that b compares.
func newTable(out io.Writer, b *benchmark) *table {
	t := &table{out: out, withOther: b.other != "", withKafka: b.kafka != nil}

	numericColumns := []string{"CPU time", "Elapsed time", "Memory", "System calls", "Traffic"}
	if t.withOther {
		numericColumns = append(numericColumns,
			"Other CPU time", "Other memory", "Other system calls", "Other traffic", "CPU time / other")
	}
	if t.withKafka {
		numericColumns = append(numericColumns, "Kafka CPU time", "Kafka memory", "Speedup")
	}

	t.printRow(append([]string{"Input", "Command"}, numericColumns...))
	// In the delimiter row, "---:" aligns a column to the right.
	fmt.Fprintf(out, "|---|---|%s\n", strings.Repeat("---:|", len(numericColumns)))
	return t
}

// addRow prints the results of one job.
func (t *table) addRow(input, command string, r *result) {
	cells := []string{
		input,
		command,
		formatMedianCPU(r.ours),
		formatMedianElapsed(r.ours),
		formatPeakMemory(r.ours),
		formatCount(r.systemCalls),
		formatTraffic(r.traffic),
	}

	// The five columns of the other build.
	switch {
	case r.otherProblem != "":
		cells = append(cells, r.otherProblem, notMeasured, notMeasured, notMeasured, notMeasured)
	case t.withOther:
		ratio := fmt.Sprintf("%.2f", medianCPURatio(r.ours, r.other))
		systemCalls := formatCount(r.otherSystemCalls)
		traffic := formatTraffic(r.otherTraffic)
		cells = append(cells, formatMedianCPU(r.other), formatPeakMemory(r.other), systemCalls, traffic, ratio)
	}

	// The three columns of Kafka's tool. Not every job has such a tool.
	switch {
	case len(r.kafka) > 0:
		speedup := fmt.Sprintf("%.0fx", medianCPURatio(r.kafka, r.ours))
		cells = append(cells, formatMedianCPU(r.kafka), formatPeakMemory(r.kafka), speedup)
	case t.withKafka:
		cells = append(cells, notMeasured, notMeasured, notMeasured)
	}
	t.printRow(cells)
}

// printRow prints one line of the table, escaping the column separator in cells.
func (t *table) printRow(cells []string) {
	for _, cell := range cells {
		fmt.Fprintf(t.out, "| %s ", strings.ReplaceAll(cell, "|", `\|`))
	}
	fmt.Fprintln(t.out, "|")
}

// median returns the middle value, or the higher of the two middle values. values must not
// be empty.
func median[T cmp.Ordered](values []T) T {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}

// medianCPURatio divides the CPU times of a by those of b, pair by pair, and returns the median.
func medianCPURatio(a, b []usage) float64 {
	var ratios []float64
	for i := range min(len(a), len(b)) {
		ratios = append(ratios, a[i].CPU.Seconds()/b[i].CPU.Seconds())
	}
	return median(ratios)
}

func formatMedianCPU(runs []usage) string {
	times := sliceutil.Map(runs, func(run usage) time.Duration { return run.CPU })
	return formatTime(median(times))
}

func formatMedianElapsed(runs []usage) string {
	times := sliceutil.Map(runs, func(run usage) time.Duration { return run.Elapsed })
	return formatTime(median(times))
}

func formatPeakMemory(runs []usage) string {
	var peak int64
	for _, run := range runs {
		peak = max(peak, run.Memory)
	}
	return fmt.Sprintf("%.0f MiB", float64(peak)/mib)
}

// formatTime formats d in milliseconds, or in seconds if it is at least one second.
func formatTime(d time.Duration) string {
	if d < time.Second {
		return fmt.Sprintf("%.0f ms", 1000*d.Seconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}

// formatTraffic formats a number of bytes. Zero means that the job has no controller.
func formatTraffic(bytes int64) string {
	if bytes == 0 {
		return notMeasured
	}
	return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
}

// formatCount formats a number of system calls. Zero means that they were not counted.
func formatCount(n int) string {
	if n == 0 {
		return notMeasured
	}
	return groupDigits(n)
}

// groupDigits formats a number that is not negative with thousands separators.
func groupDigits(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", groupDigits(n/1000), n%1000)
}
