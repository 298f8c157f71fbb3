package source

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/access/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// IsCluster reports whether an argument is the address of a running cluster:
// kafka://HOST:PORT or k8s://NAMESPACE/NAME. The address may still be invalid.
func IsCluster(argument string) bool {
	return strings.HasPrefix(argument, kafka.Scheme) || isWorkload(argument)
}

// IsHost reports whether an argument refers to the disks of another machine: ssh://HOST/PATH,
// or the volumes of a pod. The address may still be invalid.
func IsHost(argument string) bool {
	return IsSSH(argument) || IsPod(argument)
}

// IsSSH reports whether an argument has the form ssh://HOST/PATH.
func IsSSH(argument string) bool {
	return strings.HasPrefix(argument, transport.Scheme)
}

// IsKubernetes reports whether an argument refers to a workload or to a pod.
func IsKubernetes(argument string) bool {
	return strings.HasPrefix(argument, kube.Scheme)
}

// isWorkload reports whether an argument has the form k8s://NAMESPACE/NAME.
func isWorkload(argument string) bool {
	return IsKubernetes(argument) && !IsPod(argument)
}

// IsPod reports whether an argument has the form k8s://NAMESPACE/pod/NAME.
func IsPod(argument string) bool {
	_, resource, _ := strings.Cut(strings.TrimPrefix(argument, kube.Scheme), "/")
	return IsKubernetes(argument) && strings.HasPrefix(resource, kube.PodSegment)
}

// The parts of hostPortList.
const (
	ipv6HostPattern = `\[[0-9A-Fa-f:.]+\]`    // such as [::1]
	hostNamePattern = `[\w.-]+`               // also matches an IPv4 address
	listenerPattern = `([A-Z][A-Z0-9_]*://)?` // such as SSL://, unlike the schemes of other arguments
	hostPortPattern = `(` + ipv6HostPattern + `|` + hostNamePattern + `):\d{1,5}`
)

// hostPortList matches a comma-separated list of HOST:PORT addresses, such as
// "kafka1:9093,SSL://10.0.0.2:9093,[::1]:9093". It only tells such an argument from a path or a
// name; [kafka.ParseServers] parses it.
var hostPortList = text.LazyRegexp(`^(` + listenerPattern + hostPortPattern + `(,|$))+$`)

// ClusterAddress returns the value of a flag such as --bootstrap-server as the address of a
// running cluster. The value may already have a scheme, or name a saved cluster.
func ClusterAddress(value string) string {
	if IsCluster(value) || isSaved(value) {
		return value
	}
	servers, err := kafka.ParseServers(value)
	if err != nil {
		return kafka.Scheme + value // opening the address reports the error
	}
	return kafka.Scheme + strings.Join(servers, ",")
}

// isBareAddress reports whether arg is a list of HOST:PORT addresses without a scheme.
// An existing file takes precedence over an address of the same name.
func isBareAddress(arg string) bool {
	// Checking for a colon first avoids compiling the pattern for ordinary paths.
	if !strings.Contains(arg, ":") || !hostPortList().MatchString(arg) {
		return false
	}
	_, err := os.Lstat(arg)
	return errors.Is(err, fs.ErrNotExist)
}

var (
	// addressParts captures the scheme, if any, and the rest of an argument. It skips a flag or a
	// node ID in front of the address, but not the key of a setting.
	addressParts = text.LazyRegexp(`(?s)^(?:--[\w-]+=|-\w=?|\d+=)?(\w[\w+]*://)?(.*)`)
	// bareLogin matches USER:PASSWORD@HOST:PORT.
	bareLogin = text.LazyRegexp(`^[\w.@-]+:\S*@` + hostPortPattern + `(,|$)`)
	// queryPassword matches an address with a parameter such as ?password= or ;sasl.password=.
	queryPassword = text.LazyRegexp(`(?i)^\S*[?&;][\w.-]*(password|passwd|pwd|secret)=`)
	// voterList matches the start of ID@HOST:PORT,ID@HOST:PORT, which resembles a login.
	voterList = text.LazyRegexp(`^-?\d+@`)
)

// RejectPasswords returns a usage error if a word of a command line is an address with a password.
// No command accepts one, and arguments appear in messages, reports and suggested commands.
func RejectPasswords(words ...string) error {
	if !slices.ContainsFunc(words, hasPassword) {
		return nil
	}
	return fault.New(fault.Usage,
		"remove the credentials from the address. For Kafka, put them in the file of --command-config. "+
			"For SSH, use a key or an agent",
		"an address must not contain a password")
}

func hasPassword(word string) bool {
	if !strings.ContainsAny(word, "@?&;") {
		return false
	}
	parts := addressParts().FindStringSubmatch(word)
	scheme := parts[1]
	rest := parts[2]
	if scheme != "" && queryPassword().MatchString(rest) {
		return true
	}
	switch scheme {
	case "":
		return bareLogin().MatchString(rest) && !voterList().MatchString(rest)
	case kafka.Scheme, kube.Scheme:
		servers, point, _ := strings.Cut(rest, "@")
		selectsPoint := hostPortList().MatchString(servers) && isValidPoint(point)
		return kafka.HasPassword(rest) && !selectsPoint && !voterList().MatchString(rest)
	default:
		return transport.HasPassword(rest)
	}
}
