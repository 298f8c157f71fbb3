package remote

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Kafka supports security settings that kraftctl cannot use, such as Kerberos and plugins.
// kraftctl can find out that a server is down without them, so it reports such settings only
// after a server has accepted the TCP connection. Errors in settings from a node's
// configuration are delayed in the same way, because the node may be able to read files that
// kraftctl cannot.

// ErrUnsupported is wrapped by the errors for settings that Kafka may support, but kraftctl
// does not.
var ErrUnsupported = errors.New("not supported")

// unsupported returns an [ErrUnsupported] for the setting key. what describes its value.
func unsupported(key, what string) error {
	return unusable(key, supportedSettings, fmt.Errorf("%s is %w", what, ErrUnsupported))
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
type unusableError struct{ error }

func (e *unusableError) Unwrap() error { return e.error }

// IsUnusable reports whether a server accepted the connection, but kraftctl cannot use the
// security settings for it. Nothing else is known about the server.
func IsUnusable(err error) bool {
	_, ok := errors.AsType[*unusableError](err)
	return ok
}

// Unusable returns why kraftctl cannot use the security settings, or nil if it can.
func (c *Cluster) Unusable() error { return c.security.unusable }

// explainUnusable rewrites err for the user, who knows the settings by their names in the
// original file.
func (s Settings) explainUnusable(err error) error {
	explained := &fault.Error{Code: fault.Usage}
	if original, ok := errors.AsType[*fault.Error](err); ok {
		explained.Hint = original.Hint
		explained.Details = original.Details
	}
	if setting, ok := errors.AsType[*settingError](err); ok {
		err = &settingError{key: s.originOf(setting.key), err: setting.err}
	}
	explained.Err = &unusableError{err}

	if explained.Hint == "" && errors.Is(err, fs.ErrPermission) {
		explained.Hint = fsx.PermissionHintFor(err)
	}

	// The node's own settings may be right for Kafka, so changing them must not be the only fix.
	if s.Origins != nil && !strings.Contains(explained.Hint, "--command-config") {
		const otherSettings = "to connect with other client settings, pass --command-config FILE"
		if explained.Hint != "" {
			explained.Hint += "; "
		}
		explained.Hint += otherSettings
	}
	return explained
}

// originOf returns the name that the setting key has in the user's file.
func (s Settings) originOf(key string) string {
	if origin := s.Origins[key]; origin != "" {
		return origin
	}
	return key
}

// pluginKeys are the settings that name a Java class, which can replace the configured
// certificates or credentials. Each applies only if security.protocol contains its layer.
var pluginKeys = []struct{ layer, key string }{
	{layer: "SSL", key: "ssl.engine.factory.class"},
	{layer: "SASL", key: "sasl.login.class"},
	{layer: "SASL", key: "sasl.login.callback.handler.class"},
	{layer: "SASL", key: "sasl.client.callback.handler.class"},
	{layer: "SASL", key: "sasl.oauthbearer.jwt.retriever.class"},
}

const (
	kafkaSecurityPackage = "org.apache.kafka.common.security."
	supportedSettings    = "pass --command-config FILE with client settings that kraftctl supports: TLS " +
		"certificates, PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER"
)

// blamePlugin attributes a failure to authenticate to a plugin, if the settings have one.
// kraftctl tries the standard settings first, because many plugins also use them. If that
// fails, it does not follow that Kafka's own client would fail.
func (s Settings) blamePlugin(err error) error {
	protocol := strings.ToUpper(s.Properties["security.protocol"])
	for _, plugin := range pluginKeys {
		class := s.Properties[plugin.key]
		isCustomClass := class != "" && !strings.HasPrefix(class, kafkaSecurityPackage)
		if !isCustomClass || !strings.Contains(protocol, plugin.layer) {
			continue
		}
		// The cause is not wrapped, so that it does not count as rejected credentials.
		cause := fmt.Errorf("the plugin %s is %w, and connecting without the plugin failed: %s",
			class, ErrUnsupported, err.Error())
		return s.explainUnusable(unusable(plugin.key, supportedSettings, cause))
	}
	return err
}
