//go:build unix

// Command bench measures whole kraftctl commands, from exec to exit, and prints the
// results as a Markdown table. 'make bench' and 'make bench-large' run it in the root of
// the repository:
//
//	go run ./cmd/internal/bench --shapes monorepo --runs 5 --other OLD_BUILD ./kraftctl
//
// A shape is a kind of generated input, and a job is a command that runs on it. Both are
// listed in [shapes]. The programs that are compared take turns, so that other work on
// the machine slows all of them down equally.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// benchmark holds the settings that apply to all jobs.
type benchmark struct {
	build      string        // path of the kraftctl build to measure
	other      string        // path of the build to compare it with, or empty
	otherLimit time.Duration // time after which the other build is stopped, or 0
	kafka      []string      // start of the command line of Kafka's tools, or nil
	strace     string        // path of strace, or empty
	runs       int           // number of runs of each job
	percent    int           // size of the inputs, in percent of their full size
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("bench: ")
	runLauncherIfRequested()

	if err := run(); err != nil {
		log.Fatal(err)
	}
}

// run parses the command line and measures the selected jobs.
func run() error {
	var b benchmark
	flag.StringVar(&b.other, "other", "", "path of another kraftctl build to compare with")
	flag.DurationVar(&b.otherLimit, "other-limit", 0, "stop each run of the other build after this time")
	flag.IntVar(&b.runs, "runs", 3, "number of runs of each job")
	flag.IntVar(&b.percent, "percent", 100, "size of the inputs, in percent of their full size")
	shapeNames := flag.String("shapes", "", "comma-separated shapes to run (default all)")
	jobFilter := flag.String("jobs", "", "run only the jobs whose name contains this text")
	withKafka := flag.Bool("kafka", false, "compare with Kafka's tools; needs a JDK and Maven")
	flag.Parse()
	if flag.NArg() != 1 || b.runs < 1 || b.percent < 1 {
		return errors.New("usage: bench [flags] KRAFTCTL; --runs and --percent must be at least 1")
	}
	b.build = flag.Arg(0)

	selected, err := selectShapes(*shapeNames, *jobFilter)
	if err != nil {
		return err
	}
	if err := os.Setenv("KRAFTCTL_KAFKA_VERSION", kafkaVersion); err != nil {
		return err
	}

	// Both tools are optional. Without them, the table has fewer figures.
	b.strace, err = exec.LookPath("strace")
	if err != nil {
		log.Print("!!! SYSTEM CALLS ARE NOT COUNTED: install strace")
	}
	if *withKafka {
		b.kafka, err = kafkaCommand()
		if err != nil {
			log.Printf("!!! KAFKA'S TOOLS ARE NOT MEASURED: %v", err)
		}
	}

	results := newTable(os.Stdout, &b)
	for i := range selected {
		if err := b.runShape(&selected[i], results); err != nil {
			return fmt.Errorf("shape %s: %w", selected[i].name, err)
		}
	}
	return nil
}

// selectShapes returns the shapes in the comma-separated list names, or all shapes if the
// list is empty. Each returned shape has only the jobs whose name contains jobFilter.
func selectShapes(names, jobFilter string) ([]shape, error) {
	allNames := sliceutil.Map(shapes, func(s shape) string { return s.name })
	wanted := allNames
	if names != "" {
		wanted = strings.Split(names, ",")
	}

	var selected []shape
	for _, name := range wanted {
		index := slices.Index(allNames, name)
		if index < 0 {
			return nil, fmt.Errorf("unknown shape %q: must be one of %s", name, strings.Join(allNames, ", "))
		}
		s := shapes[index]
		s.jobs = slices.DeleteFunc(slices.Clone(s.jobs), func(j job) bool {
			return !strings.Contains(j.name(), jobFilter)
		})
		if len(s.jobs) > 0 {
			selected = append(selected, s)
		}
	}
	if len(selected) == 0 {
		return nil, fmt.Errorf("no job has %q in its name", jobFilter)
	}
	return selected, nil
}

// runShape generates the input of a shape in a temporary directory, and adds a row for each job.
func (b *benchmark) runShape(s *shape, results *table) error {
	dir, err := os.MkdirTemp("", "kraftctl-bench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	size := s.size * b.percent / 100
	if err := s.generate(dir, size); err != nil {
		return err
	}
	for i := range s.jobs {
		j := &s.jobs[i]
		measured, err := b.runJob(j, dir)
		if err != nil {
			return fmt.Errorf("%s: %w", j.name(), err)
		}
		results.addRow(s.describe(size), j.name(), measured)
	}
	return nil
}

// result holds the measurements of a job.
type result struct {
	// ours, other and kafka are the runs of our build, the other build and Kafka's tool.
	ours, other, kafka []usage
	// systemCalls and otherSystemCalls are 0 if they were not counted.
	systemCalls, otherSystemCalls int
	// traffic and otherTraffic are the bytes that the last run received from a controller, or 0.
	traffic, otherTraffic int64
	// otherProblem explains why the other build did not finish the job.
	otherProblem string
}

// runJob runs each program on the input in dir.
func (b *benchmark) runJob(j *job, dir string) (*result, error) {
	if j.setUp != nil {
		if err := j.setUp(b.build, dir); err != nil {
			return nil, err
		}
	}

	args := j.args
	var server *controller
	if strings.Contains(args, controllerAddress) {
		var err error
		if server, err = startController(dir); err != nil {
			return nil, err
		}
		defer server.Close()
		args = server.replacePlaceholders(args)
	}

	ourCommand := slices.Concat([]string{b.build}, expand(args, dir))
	otherCommand := slices.Concat([]string{b.other}, expand(args, dir))
	kafkaToolCommand := slices.Concat(b.kafka, expand(j.kafkaArgs, dir))
	hasKafkaTool := b.kafka != nil && j.kafkaArgs != ""

	r := &result{}
	for round := range b.runs * max(1, j.repeat) {
		used, err := j.run(dir, ourCommand, noTimeLimit)
		if err != nil {
			return nil, err
		}
		r.ours = append(r.ours, used)
		r.traffic = server.takeTraffic()

		if b.shouldRunOther(r) {
			r.addOtherRun(j.run(dir, otherCommand, b.otherLimit))
			r.otherTraffic = server.takeTraffic()
		}

		// The extra rounds of a short job do not include Kafka's tool.
		if hasKafkaTool && round < b.runs {
			used, err = j.run(dir, kafkaToolCommand, noTimeLimit)
			if err != nil {
				return nil, err
			}
			r.kafka = append(r.kafka, used)
		}
	}

	if b.strace == "" {
		return r, nil
	}
	var err error
	r.systemCalls, err = b.countSystemCalls(j, dir, ourCommand)
	if err != nil {
		return nil, err
	}
	if b.shouldRunOther(r) {
		r.otherSystemCalls, err = b.countSystemCalls(j, dir, otherCommand)
	}
	return r, err
}

// shouldRunOther reports whether there is another build, and it has finished every run in r.
func (b *benchmark) shouldRunOther(r *result) bool {
	return b.other != "" && r.otherProblem == ""
}

// addOtherRun records a run of the other build. An older build may be too slow for a job
// or lack its flags, so a failure is a result and does not end the benchmark.
func (r *result) addOtherRun(used usage, err error) {
	switch {
	case used.Stopped:
		r.otherProblem = "stopped after " + formatTime(used.CPU)
	case err != nil:
		log.Printf("!!! THE OTHER BUILD FAILED: %v", err)
		r.otherProblem = "failed"
	default:
		r.other = append(r.other, used)
	}
}

// kafkaCommand returns the start of the command line of Kafka's tools, with the options that
// kafka-run-class.sh uses. Maven downloads the jars.
func kafkaCommand() ([]string, error) {
	dir, err := os.MkdirTemp("", "kraftctl-bench")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	file := filepath.Join(dir, "classpath")
	maven := exec.Command("mvn", "-q", "-B", "-f", "conformance/pom/pom.xml", "-Ptools",
		"-Dkafka.version="+kafkaVersion, "dependency:build-classpath", "-Dmdep.outputFile="+file)
	if out, err := maven.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("mvn could not resolve Kafka %s: %w\n%s", kafkaVersion, err, out)
	}
	classpath, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return []string{
		"java", "-Xmx256M", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
		"-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15",
		"-Djava.awt.headless=true", "-cp", strings.TrimSpace(string(classpath)),
	}, nil
}
