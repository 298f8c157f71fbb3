package images

// This file applies the translation of an image to the variables of a container that is
// running, instead of to those in a manifest.

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile/keyval"
)

// A Launcher is the start script of an image, which generates server.properties from the
// variables that start with [VariablePrefix].
type Launcher struct {
	// Image is the name of the image, without a registry or tag.
	Image string
	// MountedFile is the path of the optional file that the variables extend. It is empty if
	// the image does not read such a file.
	MountedFile string
	// Release is the Kafka release in the image's tag, or nil if there is none.
	Release *release.Release
	// Patch is the patch number in that tag, if it has one.
	Patch release.Patch

	family *Family
}

// Launchers lists the images whose configuration can be generated inside a container.
var Launchers = []Launcher{
	{Image: "apache/kafka", MountedFile: ApacheFamily.MountedFile, family: ApacheFamily},
	{Image: "confluentinc/cp-kafka", family: confluentFamily},
}

// LauncherOf returns the launcher for a reference of the form [registry/]name[:tag][@digest]. It
// returns false if the image is not among [Launchers].
func LauncherOf(reference string) (Launcher, bool) {
	img := ParseImage(reference)
	for _, launcher := range Launchers {
		if img.Is(launcher.Image) {
			launcher.family = launcher.family.forImage(img)
			launcher.Release, _ = launcher.family.ReleaseOf(img.Tag)
			launcher.Patch = release.PatchOf(img.Tag)
			return launcher, true
		}
	}
	return Launcher{}, false
}

// The variables of all [Launchers].
const (
	VariablePrefix    = "KAFKA_"
	ClusterIDVariable = "CLUSTER_ID"
)

// secretsDir is where the start scripts look for keystores and their passwords.
const secretsDir = "/etc/kafka/secrets/"

// passwordFiles lists the passwords that the start scripts read from a file in secretsDir.
var passwordFiles = []struct {
	key      string
	variable string // holds the name of the file
	when     func(env keyval.Settings) bool
}{
	{key: "ssl.key.password", variable: "KAFKA_SSL_KEY_CREDENTIALS", when: advertisesSSL},
	{key: "ssl.keystore.password", variable: "KAFKA_SSL_KEYSTORE_CREDENTIALS", when: advertisesSSL},
	{key: "ssl.truststore.password", variable: "KAFKA_SSL_TRUSTSTORE_CREDENTIALS", when: usesClientCertificates},
}

// VariableName returns the variable that sets a property in an image with the given prefix.
// Images spell "." as "_", "_" as "__" and "-" as "___".
func VariableName(prefix, key string) string {
	if prefix == "KAFKA_CFG_" {
		key = strings.ReplaceAll(key, "_", ".") // Bitnami has no escapes; see BitnamiKey
	}
	escaped := strings.NewReplacer(".", "_", "_", "__", "-", "___").Replace(key)
	return prefix + strings.ToUpper(escaped)
}

// HasVariable reports whether a variable can set a property in an image with the given prefix.
func HasVariable(prefix, key string) bool {
	return prefix != BitnamiFamily.Prefix || BitnamiKey(VariableName(prefix, key)) == key
}

// DefaultClusterID returns the cluster ID that the image uses if [ClusterIDVariable] is empty,
// or "" if it has none.
func (l Launcher) DefaultClusterID() string { return l.family.DefaultClusterID }

// Generate returns the server.properties that the image writes. environ has entries of the form
// NAME=VALUE, and mounted is the content of l.MountedFile, if any. The result is empty if neither
// sets a property, in which case apache/kafka falls back to its stock file.
//
// A password that readFile cannot provide is left out, and reported in unread.
func (l Launcher) Generate(
	environ []string, mounted []byte, readFile func(name string) ([]byte, error),
) (properties []byte, unread []error) {
	env := kafkaVariables(environ)
	config := l.family.Configure(Input{Env: env, File: &ConfigFile{Text: mounted}})
	unread = addSecrets(&config.Generated, env, readFile)

	// Values are not escaped, so Kafka interprets their backslashes and line breaks.
	if config.File != nil {
		properties = slices.Clone(config.File.Text)
	}
	for _, property := range config.Generated {
		properties = fmt.Appendf(properties, "\n%s=%s", property.Name, property.Value)
	}
	return properties, unread
}

// AddsLogDirs reports whether the image sets log.dirs to its own default, because no variable in
// environ sets that key.
func (l Launcher) AddsLogDirs(environ []string) bool {
	env := kafkaVariables(environ)
	config := l.family.Configure(Input{Env: env, File: &ConfigFile{}})
	return !env.IsSet("KAFKA_LOG_DIRS") && config.Generated.IsSet("log.dirs")
}

// kafkaVariables returns the entries of environ that start with [VariablePrefix], sorted by name.
func kafkaVariables(environ []string) keyval.Settings {
	var env keyval.Settings
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, VariablePrefix) {
			env = append(env, keyval.Setting{Name: name, Value: value})
		}
	}
	return env
}

// addSecrets completes props with the truststore and the passwords in secretsDir.
func addSecrets(
	props *keyval.Settings, env keyval.Settings, readFile func(name string) ([]byte, error),
) (unread []error) {
	if name := env.Value("KAFKA_SSL_TRUSTSTORE_FILENAME"); name != "" && usesClientCertificates(env) {
		props.Set(keyval.Setting{Name: "ssl.truststore.location", Value: secretsDir + name})
	}

	*props = slices.DeleteFunc(*props, func(property keyval.Setting) bool { return property.Value == passwordInFile })
	for _, password := range passwordFiles {
		if !env.IsSet(password.variable) || !password.when(env) {
			continue
		}
		content, err := readFile(secretsDir + env.Value(password.variable))
		if err != nil {
			// The path is omitted, because the variable may hold the password by mistake.
			cause := "permission denied or not a file"
			if errors.Is(err, fs.ErrNotExist) {
				cause = "no such file"
			}
			unread = append(unread,
				fmt.Errorf("cannot read the file that %s names in %s: %s", password.variable, secretsDir, cause))
			continue
		}
		props.Set(keyval.Setting{Name: password.key, Value: strings.TrimRight(string(content), "\n")})
	}
	return unread
}
