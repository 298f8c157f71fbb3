package dropin

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin/compat"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// topicDecoders lists the flags that select the decoder of an internal topic. If several
// are set, the first in this list wins.
var topicDecoders = []struct {
	flag  string
	topic string
	since release.Release // zero if every supported version has the flag
}{
	{flag: "offsets-decoder", topic: coordinator.OffsetsTopic},
	{flag: "transaction-log-decoder", topic: coordinator.TransactionsTopic},
	{flag: "cluster-metadata-decoder", topic: compat.MetadataTopic},
	{flag: "remote-log-metadata-decoder", topic: coordinator.RemoteLogTopic, since: release.V3_9},
	{flag: "share-group-state-decoder", topic: coordinator.ShareStateTopic, since: release.V4_0},
}

// The flags that select a Java class as the decoder.
const (
	valueDecoderFlag = "value-decoder-class"
	keyDecoderFlag   = "key-decoder-class"
)

const (
	// stringDecoderClass is the default decoder, and the only class that kraftctl imitates.
	stringDecoderClass = "org.apache.kafka.tools.api.StringDecoder"

	// legacyDecoderPackage held the decoders before Kafka 3.8. It is deprecated in 3.8 and 3.9.
	legacyDecoderPackage = "kafka.serializer"

	// defaultMaxMessageSize is Kafka's default for --max-message-size, in bytes.
	defaultMaxMessageSize = 5 << 20

	// maxDumpWorkers limits memory use, because each worker holds a part of a segment and
	// the text for that part.
	maxDumpWorkers = 8
)

// dumpLogCommand returns the command that replaces kafka-dump-log.
//
// Source: kafka.tools.DumpLogSegments, since 4.3 org.apache.kafka.tools.DumpLogSegments.
func (inv *invocation) dumpLogCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "kafka-dump-log", Short: "Print the contents of log segments and index files."}
	dumper := &compat.DumpLog{
		Release: inv.release,
		FS:      splitOSPath,
		Out:     inv.Out,
		Err:     inv.Err,
		Workers: min(runtime.GOMAXPROCS(0), maxDumpWorkers),
	}

	flags := cmd.Flags()
	files := flags.String("files", "", "comma-separated list of log segment, snapshot and index `files` to print")
	printVersion := flags.Bool("version", false, "print the Kafka version")
	addDumpFlags(flags, dumper)

	cmd.RunE = func(*cobra.Command, []string) error {
		if *printVersion {
			_, err := fmt.Fprintln(inv.Out, inv.release.Observed())
			return err
		}
		if !flags.Changed("files") {
			return errors.New("kafka-dump-log: --files is missing")
		}
		return dumpFiles(flags, dumper, java.Split(*files, ","))
	}
	return cmd
}

// dumpFiles completes the options of dumper from the parsed flags, and prints the files. It
// returns an error without a message if dumper has already reported corruption.
func dumpFiles(flags *pflag.FlagSet, dumper *compat.DumpLog, files []string) error {
	if dumper.MaxBytes < 0 {
		return fmt.Errorf("invalid value %d for --max-bytes: must not be negative", dumper.MaxBytes)
	}
	if err := selectDecoder(flags, dumper); err != nil {
		return err
	}
	workDir, err := os.Getwd()
	if err != nil {
		return err
	}
	dumper.Dir = workDir

	damaged, err := dumper.Run(files)
	if err != nil {
		return err
	}
	if damaged {
		return &cli.ExitError{Code: exitFailure}
	}
	return nil
}

// addDumpFlags defines the flags that configure dumper.
func addDumpFlags(flags *pflag.FlagSet, dumper *compat.DumpLog) {
	flags.BoolVar(&dumper.PrintData, "print-data-log", false, "print the keys and values of records")
	flags.BoolVar(&dumper.Deep, "deep-iteration", false, "print each record in addition to the batch headers")
	flags.BoolVar(&dumper.SkipRecordMetadata, "skip-record-metadata", false,
		"omit record metadata, such as offsets and timestamps")
	flags.BoolVar(&dumper.IndexSanityCheck, "index-sanity-check", false, "run only a basic sanity check on index files")
	flags.BoolVar(&dumper.VerifyIndexOnly, "verify-index-only", false,
		"verify index files without printing their entries")
	flags.Int32Var(&dumper.MaxBytes, "max-bytes", math.MaxInt32,
		"maximum number of bytes to read from each log segment")
	flags.Int32("max-message-size", defaultMaxMessageSize, "ignored; accepted for compatibility with Kafka's tool")

	for _, decoder := range topicDecoders {
		if decoder.since <= dumper.Release {
			flags.Bool(decoder.flag, false, "decode the records as "+decoder.topic+" records")
		}
	}

	// The value of these two flags is optional.
	flags.String(valueDecoderFlag, stringDecoderClass, "decoder `class` for record values")
	flags.String(keyDecoderFlag, stringDecoderClass, "decoder `class` for record keys")
	flags.Lookup(valueDecoderFlag).NoOptDefVal = stringDecoderClass
	flags.Lookup(keyDecoderFlag).NoOptDefVal = stringDecoderClass
}

// selectDecoder applies the decoder flags to dumper. Each of them implies --print-data-log,
// and a topic decoder takes precedence over the decoder classes.
func selectDecoder(flags *pflag.FlagSet, dumper *compat.DumpLog) error {
	for _, decoder := range topicDecoders {
		if flags.Changed(decoder.flag) {
			dumper.PrintData = true
			dumper.Topic = decoder.topic
			return nil
		}
	}
	return applyDecoderClasses(flags, dumper)
}

// applyDecoderClasses applies the flags that name a decoder class to dumper. It returns a
// needsJavaError for a custom class.
func applyDecoderClasses(flags *pflag.FlagSet, dumper *compat.DumpLog) error {
	warnsOfLegacyPackage := dumper.Release == release.V3_8 || dumper.Release == release.V3_9
	for _, name := range []string{valueDecoderFlag, keyDecoderFlag} {
		if !flags.Changed(name) {
			continue
		}
		dumper.PrintData = true

		class := flags.Lookup(name).Value.String()
		isBuiltIn := strings.HasSuffix(class, ".StringDecoder") // in the current or the legacy package
		if !isBuiltIn {
			return needsJavaError{fmt.Errorf("%s is a class that only Kafka can load", class)}
		}
		if warnsOfLegacyPackage && strings.HasPrefix(class, legacyDecoderPackage) {
			dumper.Notes = append(dumper.Notes, class+" is deprecated. Please use "+stringDecoderClass+" instead")
		}
	}
	return nil
}

// splitOSPath returns the directory of path as a file system, and the file's name in it.
func splitOSPath(path string) (fs.FS, string) {
	return fsx.Dir(fsx.OS{}, filepath.Dir(path)), filepath.Base(path)
}
