package transport

import (
	"cmp"
	"context"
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

// Scheme begins the address of an [Endpoint].
const Scheme = "ssh://"

// These patterns restrict host and user names. A name that starts with "-" would be an option
// of ssh. Other special characters could reach a shell through %h and %r in a ProxyCommand
// (CVE-2023-51385).
var (
	hostPattern = text.LazyRegexp(`^\w[\w.-]*$`)
	userPattern = text.LazyRegexp(`^\w[\w.@-]*$`)
)

// An Endpoint is a configuration file or log directory on another machine, written as
// ssh://[USER@]HOST[:PORT]/PATH. The path is taken literally, without percent-decoding.
type Endpoint struct {
	user string // empty for the default of ssh
	host string
	port string // empty for the default of ssh
	path string // absolute
}

// Parse returns the endpoint of an argument that begins with [Scheme].
func Parse(address string) (*Endpoint, error) {
	const hint = "use the form ssh://[USER@]HOST[:PORT]/PATH, such as ssh://kafka1/etc/kafka/server.properties"

	authority, path, _ := strings.Cut(strings.TrimPrefix(address, Scheme), "/")
	if HasPassword(strings.TrimPrefix(address, Scheme)) {
		// The message omits the address, because the address contains a password.
		return nil, fault.New(fault.Usage, "remove the password, and use an SSH key or agent",
			"an ssh:// address must not contain a password")
	}

	endpoint, err := newEndpoint(authority, path)
	if err != nil {
		return nil, fault.New(fault.Usage, hint, "invalid address %q: %w", address, err)
	}
	return endpoint, nil
}

// HasPassword reports whether an address without its scheme starts with USER:PASSWORD@. A password
// can contain slashes, and a path can contain "@".
func HasPassword(address string) bool {
	authority, path, _ := strings.Cut(address, "/")
	user, hostAndPort, _ := splitUser(authority)
	if strings.Contains(user, ":") {
		return true
	}

	// Up to its first slash, USER:PASSWORD looks like HOST:PORT, but rarely like a valid one.
	_, port, err := parseHostAndPort(hostAndPort)
	if err != nil {
		return strings.Contains(hostAndPort, ":") && strings.Contains(path, "@")
	}
	firstElement, _, _ := strings.Cut(path, "/")
	return port != "" && strings.Index(firstElement, "@") > 0
}

// newEndpoint validates [USER@]HOST[:PORT] and a path without its leading slash.
func newEndpoint(authority, path string) (*Endpoint, error) {
	user, hostAndPort, hasUser := splitUser(authority)
	host, port, err := parseHostAndPort(hostAndPort)
	if err != nil {
		return nil, err
	}

	hasControlCharacters := text.Escape(path) != path
	switch {
	case hasUser && !userPattern().MatchString(user):
		return nil, errors.New(`the user must consist of letters, digits and "_.@-", and must not start with "-"`)
	case path == "":
		return nil, errors.New("the path of a configuration file or log directory is missing")
	case hasControlCharacters:
		return nil, errors.New("the path must not contain control characters")
	}
	return &Endpoint{user: user, host: host, port: port, path: "/" + path}, nil
}

// splitUser splits [USER@]HOST[:PORT] at the last "@", because a user name may contain one.
func splitUser(authority string) (user, hostAndPort string, hasUser bool) {
	at := strings.LastIndexByte(authority, '@')
	if at < 0 {
		return "", authority, false
	}
	return authority[:at], authority[at+1:], true
}

// parseHostAndPort parses HOST[:PORT]. An IPv6 host must be in brackets, and is returned
// without them.
func parseHostAndPort(hostAndPort string) (host, port string, err error) {
	host = hostAndPort
	colon := strings.LastIndexByte(hostAndPort, ':')
	hasPort := colon > strings.LastIndexByte(hostAndPort, ']') // colons in brackets are part of the host
	if hasPort {
		host = hostAndPort[:colon]
		port = hostAndPort[colon+1:]
		if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 {
			return "", "", errors.New("the port must be a number from 1 to 65535")
		}
	}

	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		literal := host[1 : len(host)-1]
		if ip, err := netip.ParseAddr(literal); err != nil || ip.Zone() != "" {
			return "", "", errors.New("the host in brackets must be an IPv6 address without a zone")
		}
		return literal, port, nil
	}
	if !hostPattern().MatchString(host) {
		return "", "", errors.New(`the host must consist of letters, digits and "_.-", and must not start with "-"`)
	}
	return host, port, nil
}

// Machine names the machine in messages, such as "host kafka1".
func (e *Endpoint) Machine() string {
	return "host " + e.host
}

// Path returns the absolute path on that machine.
func (e *Endpoint) Path() string {
	return e.path
}

// CommandLine returns the words of the ssh command that [Fetch] runs.
func (e *Endpoint) CommandLine(options Options) []string {
	// The user's ssh_config may be meant for interactive sessions. A remote terminal would
	// corrupt the archive, and forwarded ports would conflict between parallel connections.
	// -T disables the terminal, -a agent forwarding, and -x X11 forwarding.
	words := []string{"ssh", "-T", "-a", "-x", "-o", "ClearAllForwardings=yes", "-o", "RemoteCommand=none"}

	// ssh takes the timeout in whole seconds.
	seconds := max(1, int(math.Ceil(options.ConnectTimeout.Seconds())))
	words = append(words, "-o", "ConnectTimeout="+strconv.Itoa(seconds))
	if !options.Interactive {
		words = append(words, "-o", "BatchMode=yes")
	}

	words = append(words, e.loginOptions()...)
	subcommand := cmp.Or(options.Subcommand, "backup --all --out - "+text.ScriptQuote(e.path))
	return append(words, "--", e.host, options.Command+" "+subcommand)
}

// Login returns the start of a command line with which the user runs a program on that machine.
func (e *Endpoint) Login() []string {
	return slices.Concat([]string{"ssh", "-T"}, e.loginOptions(), []string{e.host})
}

// FindProxy returns the ProxyJump or ProxyCommand setting with which ssh reaches the host, or "" if it
// connects directly. It only evaluates the configuration of ssh.
func (e *Endpoint) FindProxy(ctx context.Context, options Options) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, options.ConnectTimeout)
	defer cancel()

	var settings strings.Builder
	words := slices.Concat([]string{"ssh", "-G"}, e.loginOptions(), []string{e.host})
	if _, err := run(ctx, words, nil, &settings, options.restrictPrompts); err != nil {
		return "", err
	}
	for line := range strings.Lines(settings.String()) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if (key == "proxyjump" || key == "proxycommand") && value != "none" {
			return value, nil
		}
	}
	return "", nil
}

// SkippedError returns the error for a host that is not contacted, because its jump host has denied
// the login for another host.
func (e *Endpoint) SkippedError() *Error {
	return &Error{
		Problem: LoginDenied,
		Message: e.Machine() + " was skipped, because a jump host has denied SSH access",
		Hint:    e.deniedHint(),
	}
}

// loginCommand returns the command with which the user can test the login.
func (e *Endpoint) loginCommand() string {
	return strings.Join(slices.Concat([]string{"ssh"}, e.loginOptions(), []string{e.host}), " ")
}

func (e *Endpoint) deniedHint() string {
	return fmt.Sprintf("make sure that '%s' works, for example by adding your key to the SSH agent", e.loginCommand())
}

// loginOptions returns the options of ssh that select the user and the port.
func (e *Endpoint) loginOptions() []string {
	var words []string
	if e.user != "" {
		words = append(words, "-l", e.user)
	}
	if e.port != "" {
		words = append(words, "-p", e.port)
	}
	return words
}

// explainClientError returns the error if ssh itself has failed, and nil if the exit code is that of
// the remote command.
func (e *Endpoint) explainClientError(exitCode int, stderr string) *Error {
	const sshFailed = 255 // the exit code of ssh for its own errors
	if exitCode != sshFailed {
		return nil
	}

	// If the login at a jump host fails, ssh never receives the greeting of the host itself.
	isAtJumpHost := strings.Contains(stderr, promptRefusal) || wasDroppedBeforeLogin(stderr) &&
		containsAny(stderr, "_exchange_identification: ", "Connection closed by UNKNOWN ")
	server := e.Machine()
	if isAtJumpHost {
		server = "the jump host of " + server
	}

	login := e.loginCommand()
	switch {
	case strings.Contains(stderr, "Host key verification failed"):
		return &Error{
			Problem: LoginDenied,
			Message: fmt.Sprintf("the SSH key of %s is unknown or has changed", server),
			Hint:    fmt.Sprintf("run '%s' and verify the host key", login),

			WasDeniedByJumpHost: isAtJumpHost,
		}
	case containsAny(stderr, promptRefusal, "Permission denied (", "Permission denied, please",
		"Too many authentication failures"):
		return &Error{
			Problem: LoginDenied,
			Message: "SSH access to " + server + " was denied",
			Hint:    e.deniedHint(),

			WasDeniedByJumpHost: isAtJumpHost,
		}
	case containsAny(stderr, "Bad configuration option", "bad configuration options", "Bad owner or permissions"):
		return &Error{Problem: Failed, Message: "the SSH configuration on this machine is invalid"}
	default:
		return &Error{
			Problem: Unreachable,
			Message: e.Machine() + " is unreachable",
			Hint:    fmt.Sprintf("check that the host is up and that '%s' works", login),

			WasDropped: wasDroppedBeforeLogin(stderr),
		}
	}
}

// wasDroppedBeforeLogin reports whether the output of ssh shows that a server closed the connection
// in place of its greeting, as sshd does beyond MaxStartups.
func wasDroppedBeforeLogin(stderr string) bool {
	// The greeting is also missing if a jump host cannot reach the host.
	if containsAny(stderr, "open failed: ", "connect to host ", "timed out") {
		return false
	}
	// The session had begun, so the command may have run.
	if containsAny(stderr, "client_loop: ", "closed by remote host.", "Read from remote host ") {
		return false
	}
	return containsAny(stderr, "_exchange_identification: ", "Connection closed by ", "Connection reset by ")
}
