package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/redact"
)

// This file defines the errors for security settings that kraftctl cannot use: those that are
// invalid, and those that only Kafka supports, such as AWS IAM and plugins.
//
// kraftctl needs no security settings to find out that a server is down, so it reports
// unsupported settings only after a server has accepted the TCP connection. Errors in settings
// from a node's configuration are delayed in the same way, because the node may be able to
// read files that kraftctl cannot.

// ErrUnsupported is wrapped by the errors for settings that Kafka may support, but kraftctl
// does not.
var ErrUnsupported = errors.New("not supported")

// unsupported returns an [ErrUnsupported] for the setting key. what describes its value.
func unsupported(key, what string) error {
	cause := &settingError{key: key, err: fmt.Errorf("%s is %w", what, ErrUnsupported)}
	return &fault.Error{Code: fault.Usage, Err: cause, Hint: supportedSettingsHint, HintFlag: ClientFileFlag}
}

// settingError is an error in the value of one client setting.
type settingError struct {
	key string
	err error
}

func (e *settingError) Error() string { return e.key + ": " + e.err.Error() }
func (e *settingError) Unwrap() error { return e.err }

// unusable returns the error for a setting that cannot be used. It never shows the value.
func unusable(key, hint string, err error) error {
	return &fault.Error{Code: fault.Usage, Hint: hint, Err: &settingError{key: key, err: err}}
}

// unusableError marks an error for [IsUnusable].
type unusableError struct {
	err     error
	message string // the message of err, without the values of config providers
}

func (e *unusableError) Error() string { return e.message }
func (e *unusableError) Unwrap() error { return e.err }

// IsUnusable reports whether a server accepted the connection, but kraftctl cannot use the
// security settings for it. Nothing else is known about the server.
func IsUnusable(err error) bool {
	_, ok := errors.AsType[*unusableError](err)
	return ok
}

// Unusable returns why kraftctl cannot use the security settings, or nil if it can.
func (c *Cluster) Unusable() error { return c.security.unusable }

// explainUnusable returns err as a usage error that satisfies [IsUnusable]. The message calls
// the setting by the name that it has in the user's file.
func (s Settings) explainUnusable(err error) error {
	cause := err
	if setting, ok := errors.AsType[*settingError](err); ok {
		cause = &settingError{key: s.originOf(setting.key), err: setting.err}
	}

	mask := redact.NewMasker(s.Resolved)
	explained := &fault.Error{Code: fault.Usage, Err: &unusableError{err: cause, message: mask(cause.Error())}}
	if original, ok := errors.AsType[*fault.Error](err); ok {
		explained.Hint = original.Hint
		explained.HintFlag = original.HintFlag
		explained.Details = original.Details
	}
	if explained.Hint == "" && errors.Is(cause, fs.ErrPermission) {
		explained.Hint = fsx.PermissionHintFor(cause)
	}
	explained.Hint = mask(explained.Hint)

	// A node's own settings may be right for Kafka, so changing them must not be the only fix.
	if s.isFromNode() {
		recommendClientFile(explained)
	}
	return explained
}

// recommendClientFile adds the advice to use --command-config, unless err already has it.
func recommendClientFile(err *fault.Error) {
	if err.HintFlag == ClientFileFlag {
		return
	}
	if err.Hint != "" {
		err.Hint += "; "
	}
	err.Hint += "to connect with other client settings, pass --command-config FILE"
	err.HintFlag = ClientFileFlag
}

// originOf returns the name that the setting key has in the user's file.
func (s Settings) originOf(key string) string {
	return cmp.Or(s.Origins[key], key)
}

// pluginKeys are the settings that name a Java class, which can replace the configured
// certificates or credentials. Each applies only if the name of the security protocol contains
// layer: SASL_SSL, for example, contains both layers.
var pluginKeys = []struct{ layer, key string }{
	{layer: "SSL", key: "ssl.engine.factory.class"},
	{layer: "SASL", key: "sasl.login.class"},
	{layer: "SASL", key: "sasl.login.callback.handler.class"},
	{layer: "SASL", key: "sasl.client.callback.handler.class"},
	{layer: "SASL", key: "sasl.oauthbearer.jwt.retriever.class"},
}

const (
	// kafkaSecurityPackage is the prefix of Kafka's own classes, which are not plugins.
	kafkaSecurityPackage = "org.apache.kafka.common.security."

	// supportedSettingsHint is the hint for an ErrUnsupported.
	supportedSettingsHint = "pass --command-config FILE with client settings that kraftctl supports: TLS " +
		"certificates, PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI"
)

// blamePlugin turns err, a failure to authenticate, into an [ErrUnsupported] if the settings
// name a plugin. Otherwise it returns err.
//
// kraftctl cannot run plugins. It tries the standard settings, because many plugins also use
// them, but a failure does not mean that Kafka's own client would fail.
func (s Settings) blamePlugin(err error) error {
	key, class := s.findPlugin()
	if class == "" {
		return err
	}

	// The cause is not wrapped, so that it does not count as rejected credentials.
	cause := fmt.Errorf("the plugin %s is %w by kraftctl", class, ErrUnsupported)
	return s.explainUnusable(&fault.Error{
		Code:     fault.Usage,
		Err:      &settingError{key: key, err: cause},
		Details:  []string{"kraftctl tried to connect without the plugin, but failed: " + err.Error()},
		Hint:     "pass --command-config FILE with client settings that work without a plugin",
		HintFlag: ClientFileFlag,
	})
}

// findPlugin returns the first setting that names a plugin. Both results are empty if none does.
func (s Settings) findPlugin() (key, class string) {
	protocol := strings.ToUpper(s.Properties["security.protocol"])
	for _, plugin := range pluginKeys {
		class := s.Properties[plugin.key]
		isCustomClass := class != "" && !strings.HasPrefix(class, kafkaSecurityPackage) && class != strimziHandler
		if isCustomClass && strings.Contains(protocol, plugin.layer) {
			return plugin.key, class
		}
	}
	return "", ""
}

// Plugin returns the Java class in the security settings that the connections do without, or "".
func (c *Cluster) Plugin() string {
	_, class := c.security.settings.findPlugin()
	return redact.NewMasker(c.security.settings.Resolved)(class)
}
