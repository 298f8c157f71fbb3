package ondisk

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// pluginKeys are the settings that name classes which every node loads from the class path.
// The plugins for tiered storage are not listed, because they have class paths of their own.
var pluginKeys = []string{
	"alter.config.policy.class.name",
	"authorizer.class.name",
	"client.quota.callback.class",
	"create.topic.policy.class.name",
	"kafka.metrics.reporters",
	"metric.reporters",
	"principal.builder.class",
	"sasl.client.callback.handler.class",
	"sasl.login.callback.handler.class",
	"sasl.login.class",
	"sasl.server.callback.handler.class",
	"ssl.engine.factory.class",
}

// findPlugins looks for each of a node's plugins in the entries of classPath.
func findPlugins(settings *config.Node, classPath facts.Fact[[]string]) []facts.Plugin {
	keys := pluginKeys
	if settings.IsBroker() {
		keys = append(slices.Clone(keys), "replica.selector.class")
	}

	var plugins []facts.Plugin
	for _, key := range keys {
		for _, class := range thirdPartyClasses(settings, key) {
			isInstalled := lookUpClass(settings.Disk, classPath, class)
			plugins = append(plugins, facts.Plugin{Key: key, Class: class, IsInstalled: isInstalled})
		}
	}
	return plugins
}

// thirdPartyClasses returns the classes in a comma-separated setting that are not part of
// Kafka. It returns nil if the value has an unresolved config provider reference.
func thirdPartyClasses(settings *config.Node, key string) []string {
	value, _ := settings.Text(key) // an unset key names no classes
	if config.HasReference(value) {
		return nil
	}

	var classes []string
	for item := range strings.SplitSeq(value, ",") {
		class := strings.TrimSpace(item)
		isKafkaClass := strings.HasPrefix(class, "org.apache.kafka.") || strings.HasPrefix(class, "kafka.")
		if class != "" && !isKafkaClass {
			classes = append(classes, class)
		}
	}
	return classes
}

// lookUpClass reports whether a class, such as com.example.Reporter, is on the class path.
func lookUpClass(disk fsx.FS, classPath facts.Fact[[]string], class string) facts.Fact[bool] {
	if !classPath.Known() {
		return facts.NotKnown[bool](classPath.Reason)
	}
	classFile := strings.ReplaceAll(class, ".", "/") + ".class"
	return facts.Gather(func() (bool, error) { return hasClass(disk, classPath.Value, classFile) })
}

// hasClass reports whether a class is on a class path. It returns an error if the class was
// not found, but an entry could not be read.
func hasClass(disk fsx.FS, classPath []string, classFile string) (bool, error) {
	var firstErr error
	for _, entry := range classPath {
		found, err := entryHasFile(disk, entry, classFile)
		if found {
			return true, nil
		}
		// Java ignores entries that do not exist.
		if firstErr == nil && !errors.Is(err, fs.ErrNotExist) {
			firstErr = err
		}
	}
	return false, firstErr
}

// entryHasFile searches one entry of a class path: a JAR file, a directory of classes, or
// DIRECTORY/* for all JAR files in a directory.
func entryHasFile(disk fsx.FS, entry, classFile string) (bool, error) {
	if filepath.Base(entry) == "*" {
		return anyJARHasFile(disk, filepath.Dir(entry), classFile)
	}

	info, err := disk.Stat(entry)
	if err != nil {
		return false, err
	}
	if info.IsDir() {
		_, err := disk.Stat(filepath.Join(entry, filepath.FromSlash(classFile)))
		return err == nil, err
	}
	return jarHasFile(disk, entry, info.Size(), classFile)
}

// anyJARHasFile searches the JAR files in dir, without descending into subdirectories.
func anyJARHasFile(disk fsx.FS, dir, classFile string) (bool, error) {
	files, err := disk.ReadDir(dir)
	if err != nil {
		return false, err
	}

	var jars []string
	for _, file := range files {
		if strings.EqualFold(filepath.Ext(file.Name()), ".jar") {
			jars = append(jars, filepath.Join(dir, file.Name()))
		}
	}
	return hasClass(disk, jars, classFile)
}

// jarHasFile reports whether a JAR file of the given size in bytes contains classFile.
func jarHasFile(disk fsx.FS, jar string, size int64, classFile string) (bool, error) {
	file, err := disk.Open(jar)
	if err != nil {
		return false, err
	}
	defer file.Close()

	reader, ok := file.(io.ReaderAt)
	if !ok {
		return false, fmt.Errorf("cannot read %s: not a regular file", jar)
	}
	archive, err := zip.NewReader(reader, size)
	if err != nil {
		return false, fmt.Errorf("cannot read %s: %w", jar, err)
	}
	return slices.ContainsFunc(archive.File, func(f *zip.File) bool { return f.Name == classFile }), nil
}
