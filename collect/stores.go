package collect

import (
	"errors"
	"io/fs"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Stores is the result of opening the key store and the truststore of a listener.
// Exactly one of its fields is set.
type Stores struct {
	Opened *remote.Stores
	// Failure is an error that Kafka will also encounter.
	Failure *Reason
}

// openStores opens the key store and truststore of each listener that uses TLS, including
// the controller listener that a broker only connects to. The result is keyed by the
// listener name in upper case.
func openStores(configuration Fact[*Config]) map[string]Fact[Stores] {
	settings := configuration.Value.Node
	names := []string{settings.ControllerListenerName()}
	for _, listener := range settings.Listeners {
		names = append(names, listener.Name)
	}

	stores := map[string]Fact[Stores]{}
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
func openListenerStores(configuration Fact[*Config], listener string) Fact[Stores] {
	settings := configuration.Value.Node

	// These settings name Java classes that can change how the stores are loaded.
	tlsPluginKeys := []string{"ssl.engine.factory.class", "security.providers"}
	for _, key := range tlsPluginKeys {
		if settings.IsSet(key) {
			return NotKnown[Stores](Reason{Cause: NotAvailable, Message: "kraftctl cannot run the plugin in " + key})
		}
	}

	properties, _, err := settings.ClientProperties(listener)
	if err != nil {
		return NotKnown[Stores](Reason{Cause: NotAvailable, Message: err.Error()})
	}

	opened, err := remote.OpenStores(properties, settings.ReadFile)
	if err == nil {
		return Observe(Stores{Opened: opened})
	}

	// Kafka may be able to read a store that kraftctl cannot.
	isUnsupported := errors.Is(err, remote.ErrUnsupported) || errors.Is(err, remote.ErrDependsOnJava)
	isForbidden := errors.Is(err, fsx.ErrSharedConfig) || isOwnLimitation(err)
	mayBeMountedElsewhere := errors.Is(err, fs.ErrNotExist) && configuration.Certainty == Assumed
	if isUnsupported || isForbidden || mayBeMountedElsewhere {
		return NotKnown[Stores](Reason{Cause: NotAvailable, Message: err.Error()})
	}
	return Observe(Stores{Failure: new(ReasonOf(LocalError, err))})
}
