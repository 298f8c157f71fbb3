package source

// This file reads a node's configuration from the environment, as a container image does. The
// address env://IMAGE stands for that configuration wherever a command accepts a configuration
// file, so a printed command works when it is pasted into the same container.

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile/images"
)

const environmentScheme = "env://"

// EnvironmentImages returns the images that [EnvironmentAddress] accepts.
func EnvironmentImages() []string {
	return sliceutil.Map(images.Launchers, func(l images.Launcher) string { return l.Image })
}

// EnvironmentAddress returns the name of the configuration that an image generates from the
// environment.
func EnvironmentAddress(image string) string { return environmentScheme + image }

// IsEnvironment reports whether an argument is an env:// address.
func IsEnvironment(argument string) bool { return strings.HasPrefix(argument, environmentScheme) }

// launcherAt returns the start script of the image in an env:// address.
func launcherAt(address string) (images.Launcher, error) {
	launcher, found := images.LauncherOf(strings.TrimPrefix(address, environmentScheme))
	if !found || !IsEnvironment(address) {
		return launcher, fault.New(fault.Usage, "", "invalid address %q: the image must be %s",
			address, strings.Join(EnvironmentImages(), " or "))
	}
	return launcher, nil
}

// SupportsImage reports whether image is one of [EnvironmentImages], with any registry and tag.
func SupportsImage(image string) bool {
	_, found := images.LauncherOf(image)
	return found
}

// ImageVersion returns the Kafka version in the tag of the first env:// address that has one, or
// the zero Result.
func ImageVersion(arguments ...string) kafkaversion.Result {
	for _, address := range sliceutil.Filter(arguments, IsEnvironment) {
		if launcher, err := launcherAt(address); err == nil && launcher.Release != nil {
			from := "image " + strings.TrimPrefix(address, environmentScheme)
			return kafkaversion.Result{Release: *launcher.Release, Patch: launcher.Patch, From: from}
		}
	}
	return kafkaversion.Result{}
}

// CheckImageVersion returns an error if the tag in an env:// address contradicts the version for
// which the node would be formatted.
func CheckImageVersion(address string, detected kafkaversion.Result) error {
	tagged := ImageVersion(address)
	if tagged.From == "" || tagged.Release == detected.Release {
		return nil
	}
	return fault.New(fault.Usage, "specify the version only in the tag of the image that runs Kafka",
		"%s specifies Kafka %s, but %s has Kafka %s", detected.From, detected.Release, tagged.From, tagged.Release)
}

// readEnvironment returns the configuration at an env:// address, and the permissions with which
// its references may be resolved.
func (r *configReader) readEnvironment(address string) ([]byte, fsx.Authority, error) {
	launcher, err := launcherAt(address)
	if err != nil {
		return nil, fsx.Authority{}, err
	}

	var mounted []byte
	var authority fsx.Authority
	if launcher.MountedFile != "" {
		mounted, authority, err = fsx.OS{}.ReadConfig(launcher.MountedFile)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, authority, unreadableConfig(err)
		}
	}

	properties, unread := launcher.Generate(r.env.Environ(), mounted, authority.ReadFile)
	for _, err := range unread {
		r.env.Console.WarnAbout(err, "Continuing without that password.")
	}

	// The stock file of apache/kafka is not a fallback. It keeps the data in /tmp, so a
	// container that merely lacks Kafka's variables would format a directory that is never used.
	if len(bytes.TrimSpace(properties)) == 0 {
		err := fmt.Errorf("cannot read the configuration from the environment: no %s* variable sets a property",
			images.VariablePrefix)
		return nil, authority, fault.AsUsage(&nodeconfig.Error{Err: err},
			"run kraftctl with the same variables and mounts as Kafka's container")
	}
	r.hasReadEnvironment = true
	return properties, authority, nil
}

// DescribeVariables is [images.DescribeVariables] if the command has read a configuration
// from the environment. Otherwise, it returns "".
func (r *configReader) DescribeVariables(message string) string {
	if !r.hasReadEnvironment {
		return ""
	}
	return images.DescribeVariables(message)
}

// ImageClusterID returns the cluster ID with which the image at an env:// address formats the
// storage. The image does that at every start, and exits if the disk has another ID. It is
// therefore an error if requested, which may be empty, is a different ID.
//
// The result is "" if address is the name of an ordinary file.
func (r *configReader) ImageClusterID(address, requested string) (string, error) {
	if !IsEnvironment(address) {
		return "", nil
	}
	launcher, err := launcherAt(address)
	if err != nil {
		return "", err
	}
	id, isDefault := r.clusterIDOf(launcher)

	const hint = "set " + images.ClusterIDVariable + " to the ID of the cluster, for both Kafka and kraftctl; " +
		"for a new cluster, generate an ID with 'kraftctl random-uuid'"
	switch {
	case release.AssignsSecret(id):
		return "", fault.New(fault.Usage, "move the secret to a separate variable; if the node has run with this "+
			"value, its meta.properties has the whole text as the cluster ID",
			"a secret is joined to the value of %s", images.ClusterIDVariable)
	case id == "":
		return "", fault.New(fault.Usage, hint, "%s is not set", images.ClusterIDVariable)
	case requested != "" && requested != id:
		return "", fault.New(fault.Usage, hint, "--cluster-id is %q, but %s will start Kafka with cluster ID %q",
			requested, launcher.Image, id)
	case isDefault:
		err := fmt.Errorf("%s is not set; using %s, the default cluster ID of %s",
			images.ClusterIDVariable, id, launcher.Image)
		r.env.Console.WarnAbout(err, "Kafka cannot tell this cluster's disks and nodes from those of another "+
			"cluster with the default ID.")
	}
	return id, nil
}

// clusterIDOf returns the cluster ID that an image uses in this environment, which may be empty.
func (r *configReader) clusterIDOf(launcher images.Launcher) (id string, isDefault bool) {
	variable, _ := r.env.LookupEnv(images.ClusterIDVariable)
	variable, _ = release.CutJoinedSecret(images.ClusterIDVariable, variable)
	return cmp.Or(variable, launcher.DefaultClusterID()), variable == ""
}

// IgnoredVariables returns the variables with which an image would give the node other roles,
// another ID or other directories than file does. overrides take precedence over both, unless file
// is the environment itself. The overrides are then what contradicts the variables.
func (r *configReader) IgnoredVariables(file *ConfigFile, overrides []config.Property) []string {
	var ignored []string
	for _, key := range nodeconfig.IdentityKeys {
		variable := images.VariableName(images.VariablePrefix, key)
		value, _ := r.env.LookupEnv(variable)
		if value == "" {
			continue
		}
		withVariable := slices.Concat([]config.Property{{Key: key, Value: value}}, overrides)
		if IsEnvironment(file.Name) {
			withVariable = sliceutil.Reject(overrides, func(p config.Property) bool { return p.Key == key })
		}
		asPassed := file.Check(release.Newest(), overrides...).Node
		if !isSameNode(asPassed, file.Check(release.Newest(), withVariable...).Node) {
			ignored = append(ignored, variable)
		}
	}
	return ignored
}

func isSameNode(a, b *config.Node) bool {
	return a.NodeID == b.NodeID && a.Roles == b.Roles && a.MetadataLogDir == b.MetadataLogDir &&
		slices.Equal(a.Directories(), b.Directories())
}
