package collect

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Plugin is a class that a node loads at startup, and that is not part of Kafka.
type Plugin struct {
	Key   string `json:"key"` // the setting that names the class
	Class string `json:"class"`

	// IsInstalled is true if the class is on Kafka's class path.
	IsInstalled Fact[bool] `json:"isInstalled,omitzero"`
}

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
func findPlugins(settings *config.Node, classPath Fact[[]string]) []Plugin {
	keys := pluginKeys
	if settings.IsBroker() {
		keys = append(slices.Clone(keys), "replica.selector.class")
	}

	var plugins []Plugin
	for _, key := range keys {
		value, _ := settings.Text(key)
		for class := range strings.SplitSeq(value, ",") {
			class = strings.TrimSpace(class)
			isKafkaClass := strings.HasPrefix(class, "org.apache.kafka.") || strings.HasPrefix(class, "kafka.")
			if class == "" || isKafkaClass || config.HasReference(value) {
				continue
			}

			plugin := Plugin{Key: key, Class: class, IsInstalled: NotKnown[bool](classPath.Reason)}
			if classPath.Known() {
				classFile := strings.ReplaceAll(class, ".", "/") + ".class"
				plugin.IsInstalled = gather(func() (bool, error) {
					return hasClass(settings.Disk, classPath.Value, classFile)
				})
			}
			plugins = append(plugins, plugin)
		}
	}
	return plugins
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
