package ondisk

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// OpenDynamicStores opens the keystore and truststore of each TLS listener that has a dynamic
// config in state. It returns nil if there is no such listener, or if state is nil.
func OpenDynamicStores(node *facts.Node, state *image.Image) map[string]facts.Fact[facts.Stores] {
	settings := node.Settings()
	if state == nil || !settings.IsBroker() {
		return nil
	}

	dynamic := topicconfig.DynamicConfigs(state, settings.NodeID)
	var listeners []string
	for key := range dynamic.Broker {
		listener := config.TLSListenerOf(key)
		if _, usesTLS := node.Stores[listener]; usesTLS && !slices.Contains(listeners, listener) {
			listeners = append(listeners, listener)
		}
	}
	if len(listeners) == 0 {
		return nil
	}

	// Replace only the value of the fact. Whether the configuration was observed or assumed
	// decides how a missing store is reported.
	effective := node.Config
	effectiveSettings := node.Config.Value.WithDynamic(dynamic).Node
	effective.Value = &facts.Config{Verdict: &config.Verdict{Node: effectiveSettings}}

	stores := map[string]facts.Fact[facts.Stores]{}
	for _, listener := range listeners {
		stores[listener] = openListenerStores(effective, listener)
	}
	return stores
}

// openStores opens the key store and truststore of each listener that uses TLS, including
// the controller listener that a broker only connects to. The result is keyed by the
// listener name in upper case.
func openStores(configuration facts.Fact[*facts.Config]) map[string]facts.Fact[facts.Stores] {
	settings := configuration.Value.Node
	names := []string{settings.ControllerListenerName()}
	for _, listener := range settings.Listeners {
		names = append(names, listener.Name)
	}

	stores := map[string]facts.Fact[facts.Stores]{}
	for _, name := range names {
		listener := strings.ToUpper(name)
		_, isOpen := stores[listener]
		usesTLS := strings.HasSuffix(settings.ProtocolMap[listener], "SSL") // SSL or SASL_SSL
		if usesTLS && !isOpen {
			stores[listener] = openListenerStores(configuration, listener)
		}
	}
	return stores
}

// openListenerStores opens the stores of one listener. The fact is unknown if Kafka may be
// able to open stores that kraftctl cannot.
func openListenerStores(configuration facts.Fact[*facts.Config], listener string) facts.Fact[facts.Stores] {
	settings := configuration.Value.Node
	unavailable := func(message string) facts.Fact[facts.Stores] {
		return facts.NotKnown[facts.Stores](facts.Reason{Cause: facts.NotAvailable, Message: message})
	}

	// These settings name Java classes that can change how the stores are loaded.
	tlsPluginKeys := []string{"ssl.engine.factory.class", "security.providers"}
	for _, key := range tlsPluginKeys {
		if settings.IsSet(key) {
			return unavailable("kraftctl cannot run the plugin in " + key)
		}
	}

	properties, _, err := settings.ClientProperties(listener)
	if err != nil {
		return unavailable(err.Error())
	}

	opened, err := kafka.OpenStores(properties, settings.ReadFile)
	if err == nil {
		return facts.Observe(facts.Stores{Opened: opened})
	}

	// Kafka may be able to read a store that kraftctl cannot.
	isUnsupported := errors.Is(err, kafka.ErrUnsupported) || errors.Is(err, kafka.ErrDependsOnJava)
	isForbidden := errors.Is(err, fsx.ErrSharedConfig) || isOwnLimitation(err)
	mayBeMountedElsewhere := errors.Is(err, fs.ErrNotExist) && configuration.Certainty == facts.Assumed
	if isUnsupported || isForbidden || mayBeMountedElsewhere {
		return unavailable(err.Error())
	}
	return facts.Observe(facts.Stores{Failure: new(facts.ReasonOf(facts.LocalError, err))})
}
