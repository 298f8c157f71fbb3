package source

import (
	"errors"
	"io/fs"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/magiconair/properties"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file reads clusters.properties, in which the user names clusters. Each line has the form
// NAME.KEY=VALUE, and the argument @NAME selects a cluster.

const (
	// savedPrefix begins the name of a saved cluster in an argument.
	savedPrefix = "@"

	addressKey = "address"
	savedHint  = "run 'kraftctl help connect' for the format of the file"
)

var (
	// clientFileKeys are in the order in which their files are searched for an address.
	clientFileKeys = []string{"command-config", "broker-command-config", "controller-command-config"}

	// SavedKeys are the valid keys of a saved cluster. All but the address are names of flags.
	// A flag that confirms a change or accepts a loss must never be added.
	SavedKeys = slices.Concat([]string{addressKey}, clientFileKeys, []string{
		"resolve", "timeout", "kafka-version", "remote-command", "remote-timeout", "context", "kubeconfig", "image",
		"allow-helper-containers", "allow-operator-identity",
	})

	variableReference = text.LazyRegexp(`\$\{[^}]*\}`)
)

// savedCluster is a cluster in clusters.properties.
type savedCluster struct {
	Name    string
	File    string            // the path of clusters.properties
	Address string            // with its scheme, and with the @POINT of the argument
	Flags   map[string]string // the other settings, by the name of their flag
}

// isSaved reports whether an argument has the form @NAME or @NAME@POINT. An existing file takes
// precedence.
func isSaved(argument string) bool {
	if !strings.HasPrefix(argument, savedPrefix) {
		return false
	}
	name, _ := SplitPoint(argument)
	return !strings.Contains(name, "/") && ClassifyPath(name) == Missing
}

// SavedNames returns @NAME for each saved cluster, or nil if the file cannot be read.
func (o *Opener) SavedNames() []string {
	_, clusters, _ := readSaved(o.env)
	return sliceutil.Map(sliceutil.SortedKeys(clusters), func(name string) string { return savedPrefix + name })
}

// findSaved returns the cluster for an argument that [isSaved] accepts. Mistakes in the settings
// of other clusters are ignored.
func (r *Resolver) findSaved(argument string) (*savedCluster, error) {
	reference, point := SplitPoint(argument)
	name := strings.TrimPrefix(reference, savedPrefix)
	file, clusters, err := readSaved(r.Opener.env)
	if err != nil {
		return nil, err
	}
	if clusters[name] == nil {
		hint := "add the line " + name + ".address=kafka://HOST:PORT to that file"
		if len(clusters) > 0 {
			hint = "pass " + text.Or(r.Opener.SavedNames()) + ", or " + hint
		}
		return nil, fault.New(fault.Usage, hint, "cluster %q is not defined in %s", name, file)
	}

	saved := &savedCluster{Name: name, File: file, Flags: map[string]string{}}
	for _, key := range sliceutil.SortedKeys(clusters[name]) {
		if !slices.Contains(SavedKeys, key) {
			return nil, fault.New(fault.Usage,
				"valid keys are "+text.And(SavedKeys)+". Put TLS and SASL settings in the file of command-config",
				"%s: unknown key %q for cluster %s", file, key, name)
		}
		if release.AssignsSecret(clusters[name][key]) {
			return nil, fault.New(fault.Usage, "move the secret to the file of command-config",
				"%s: a secret is joined to the value of %s.%s", file, name, key)
		}
		saved.Flags[key], err = expandSavedValue(r.Opener.env, key, clusters[name][key], filepath.Dir(file))
		if err != nil {
			return nil, fault.New(fault.Usage, "", "%s: invalid value for %s.%s: %w", file, name, key, err)
		}
	}

	if saved.Address, err = r.savedAddress(saved); err != nil {
		return nil, err
	}
	delete(saved.Flags, addressKey)
	saved.Address = withPoint(saved.Address, point)
	return saved, nil
}

// savedAddress returns the address in the settings of a cluster, or else the one in its client file.
func (r *Resolver) savedAddress(saved *savedCluster) (string, error) {
	if address := saved.Flags[addressKey]; address != "" {
		address = strings.ReplaceAll(address, ", ", ",")
		if err := RejectPasswords(address); err != nil {
			return "", err
		}
		if _, err := kafka.ParseServers(address); err != nil && !IsCluster(address) {
			return "", fault.New(fault.Usage, "",
				"%s: %s.address must be kafka://HOST:PORT or k8s://NAMESPACE/NAME", saved.File, saved.Name)
		}
		return ClusterAddress(address), nil
	}

	for _, key := range clientFileKeys {
		if address, err := r.Opener.Kafka.addressInClientFile(saved.Flags[key]); address != "" || err != nil {
			return address, err
		}
	}
	return "", fault.New(fault.Usage, "set "+saved.Name+".address, or set bootstrap.servers in the client file",
		"%s: cluster %s has no address", saved.File, saved.Name)
}

// expandSavedValue replaces the environment variables in a value, and resolves a path relative to dir.
func expandSavedValue(env Env, key, value, dir string) (string, error) {
	isPath := key == "kubeconfig" || slices.Contains(clientFileKeys, key)
	if rest, isInHome := strings.CutPrefix(value, "~/"); isPath && isInHome {
		value = "${HOME}/" + rest
	}

	var err error
	value = variableReference().ReplaceAllStringFunc(strings.TrimSpace(value), func(reference string) string {
		name := strings.Trim(reference, "${}")
		content, _ := env.LookupEnv(name)
		if content == "" {
			err = errors.New("the environment variable " + name + " is not set")
		}
		return content
	})
	if isPath && value != "" && !filepath.IsAbs(value) {
		value = filepath.Join(dir, value)
	}
	return value, err
}

// readSaved returns the path of clusters.properties, and its values by cluster and key. A missing
// file has no clusters.
func readSaved(env Env) (file string, clusters map[string]map[string]string, err error) {
	dir := userConfigDir(env)
	if !filepath.IsAbs(dir) {
		return "", nil, fault.New(fault.Usage, "set HOME or XDG_CONFIG_HOME to an absolute path",
			"cannot find the directory of the saved clusters")
	}
	file = filepath.Join(dir, "kraftctl", "clusters.properties")

	// The file chooses where credentials are sent and, through kubeconfig, which programs run.
	var content []byte
	opened, err := fsx.OpenTrusted(file)
	if err == nil {
		defer opened.Close()
		content, err = fsx.ReadAll(opened, file)
	}
	untrusted, isUntrusted := errors.AsType[*fsx.UntrustedError](err)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return file, nil, nil
	case isUntrusted:
		return "", nil, &fault.Error{Code: fault.Usage, Err: err, Hint: untrusted.Hint}
	case err != nil:
		return "", nil, fault.New(fault.Usage, "", "cannot read the saved clusters: %w", err)
	}

	// The library would replace an unset variable with nothing, and an empty context selects
	// another Kubernetes cluster.
	loader := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
	parsed, err := loader.LoadBytes(text.Decode(content))
	if err != nil {
		return "", nil, fault.New(fault.Usage, savedHint, "%s: %w", file, err)
	}

	clusters = map[string]map[string]string{}
	for fullKey, value := range parsed.Map() {
		name, key, hasName := strings.Cut(fullKey, ".")
		if !hasName {
			// The message omits the key, because a stray line can be a pasted secret.
			return "", nil, fault.New(fault.Usage, savedHint,
				"%s: a key has no cluster name; every line must have the form NAME.KEY=VALUE", file)
		}
		if clusters[name] == nil {
			clusters[name] = map[string]string{}
		}
		clusters[name][key] = value
	}
	return file, clusters, nil
}

// userConfigDir is like os.UserConfigDir, but honors XDG_CONFIG_HOME on every system.
func userConfigDir(env Env) string {
	if dir, _ := env.LookupEnv("XDG_CONFIG_HOME"); dir != "" {
		return dir
	}
	home, _ := env.LookupEnv("HOME")
	switch runtime.GOOS {
	case "windows":
		dir, _ := env.LookupEnv("AppData")
		return dir
	case "darwin":
		return filepath.Join(home, "Library", "Application Support")
	default:
		return filepath.Join(home, ".config")
	}
}
