package transport

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	sshScheme = "ssh://"

	// sshFailed is the exit code of ssh for its own errors.
	sshFailed = 255
)

// A name that starts with "-" would be an option of ssh. Other special characters could
// reach a shell through %h and %r in a ProxyCommand (CVE-2023-51385).
var (
	hostPattern = text.LazyRegexp(`^\w[\w.-]*$`)
	userPattern = text.LazyRegexp(`^\w[\w.@-]*$`)
)

// sshEndpoint is ssh://[USER@]HOST[:PORT]/PATH. The path is taken literally, without
// percent-decoding.
type sshEndpoint struct {
	user string // empty for the default of ssh
	host string
	port string // empty for the default of ssh
	path string // absolute
}

// parseSSH parses and validates an ssh:// address.
func parseSSH(address string) (Endpoint, error) {
	const hint = "use the form ssh://[USER@]HOST[:PORT]/PATH, such as ssh://kafka1/etc/kafka/server.properties"

	authority, path, _ := strings.Cut(strings.TrimPrefix(address, sshScheme), "/")
	endpoint := &sshEndpoint{path: "/" + path}
	at := strings.LastIndexByte(authority, '@')
	if at >= 0 {
		endpoint.user = authority[:at]
	}
	if strings.Contains(endpoint.user, ":") {
		// The address is not quoted, because it contains a password.
		return nil, fault.New(fault.Usage, "remove the password, and use an SSH key or agent",
			"an ssh:// address must not contain a password")
	}

	err := endpoint.parseHostAndPort(authority[at+1:])
	switch {
	case err != nil:
	case at >= 0 && !userPattern().MatchString(endpoint.user):
		err = errors.New(`the user must consist of letters, digits and "_.@-", and must not start with "-"`)
	case path == "":
		err = errors.New("the path of a configuration file or log directory is missing")
	case text.Escape(path) != path:
		err = errors.New("the path must not contain control characters")
	}
	if err != nil {
		return nil, fault.New(fault.Usage, hint, "invalid address %q: %w", address, err)
	}
	return endpoint, nil
}

// parseHostAndPort sets e.host and e.port from HOST[:PORT]. An IPv6 host is in brackets.
func (e *sshEndpoint) parseHostAndPort(hostAndPort string) error {
	e.host = hostAndPort
	if colon := strings.LastIndexByte(hostAndPort, ':'); colon > strings.LastIndexByte(hostAndPort, ']') {
		e.host = hostAndPort[:colon]
		e.port = hostAndPort[colon+1:]
		if number, err := strconv.ParseUint(e.port, 10, 16); err != nil || number == 0 {
			return errors.New("the port must be a number from 1 to 65535")
		}
	}

	if strings.HasPrefix(e.host, "[") && strings.HasSuffix(e.host, "]") {
		e.host = e.host[1 : len(e.host)-1]
		if ip, err := netip.ParseAddr(e.host); err != nil || ip.Zone() != "" {
			return errors.New("the host in brackets must be an IPv6 address without a zone")
		}
		return nil
	}
	if !hostPattern().MatchString(e.host) {
		return errors.New(`the host must consist of letters, digits and "_.-", and must not start with "-"`)
	}
	return nil
}

// Machine implements [Endpoint].
func (e *sshEndpoint) Machine() string {
	return "host " + e.host
}

// CommandLine implements [Endpoint].
func (e *sshEndpoint) CommandLine(options Options) []string {
	// The user's ssh_config may be meant for interactive sessions. A remote terminal would
	// corrupt the archive, and forwarded ports would conflict between parallel connections.
	words := []string{"ssh", "-T", "-a", "-x", "-o", "ClearAllForwardings=yes", "-o", "RemoteCommand=none"}

	seconds := max(1, int(math.Ceil(options.ConnectTimeout.Seconds())))
	words = append(words, "-o", "ConnectTimeout="+strconv.Itoa(seconds))
	if !options.Interactive {
		words = append(words, "-o", "BatchMode=yes")
	}

	words = append(words, e.loginOptions()...)
	return append(words, "--", e.host, options.Command+" collect "+text.ShellQuote(e.path))
}

// loginOptions returns the options of ssh that select the user and the port.
func (e *sshEndpoint) loginOptions() []string {
	var words []string
	if e.user != "" {
		words = append(words, "-l", e.user)
	}
	if e.port != "" {
		words = append(words, "-p", e.port)
	}
	return words
}

// ExplainClientError implements [Endpoint].
func (e *sshEndpoint) ExplainClientError(exitCode int, stderr string) *Error {
	if exitCode != sshFailed {
		return nil
	}

	login := strings.Join(slices.Concat([]string{"ssh"}, e.loginOptions(), []string{e.host}), " ")
	switch {
	case strings.Contains(stderr, "Host key verification failed"):
		return &Error{
			Problem: LoginDenied,
			Message: fmt.Sprintf("the SSH key of %s is unknown or has changed", e.Machine()),
			Hint:    fmt.Sprintf("run '%s' and verify the host key", login),
		}
	case containsAny(stderr, "Permission denied (", "Permission denied, please", "Too many authentication failures"):
		return &Error{
			Problem: LoginDenied,
			Message: "SSH access to " + e.Machine() + " was denied",
			Hint:    fmt.Sprintf("make sure that '%s' works, for example by adding your key to the SSH agent", login),
		}
	case containsAny(stderr, "Bad configuration option", "bad configuration options", "Bad owner or permissions"):
		return &Error{Problem: Failed, Message: "the SSH configuration on this machine is invalid"}
	default:
		return &Error{
			Problem: Unreachable,
			Message: e.Machine() + " is unreachable",
			Hint:    fmt.Sprintf("check that the host is up and that '%s' works", login),
		}
	}
}
