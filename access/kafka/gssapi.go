package kafka

import (
	"cmp"
	"context"
	"errors"
	"os"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kraftctl/kraftctl/access/kafka/kerberos"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// useKerberos sets up GSSAPI with the keytab or the ticket cache of the login module.
func (s *security) useKerberos(properties map[string]string, jaas *config.Login) error {
	if jaas.Module != kerberosModule {
		hint := "set " + s.settings.originOf("sasl.mechanism") + " to the mechanism of the login module"
		return unusable("sasl.jaas.config", hint, errors.New("GSSAPI, the default mechanism, requires Krb5LoginModule"))
	}
	if !kerberos.HasCredentials(jaas.Options) {
		return unsupported("sasl.jaas.config", "Krb5LoginModule without useKeyTab=true or useTicketCache=true")
	}

	const serviceKey = "sasl.kerberos.service.name"
	service := cmp.Or(jaas.Options["serviceName"], properties[serviceKey])
	if service == "" {
		return unusable(serviceKey, "set "+serviceKey+" to the first part of the servers' principal, usually kafka",
			errors.New("the setting is missing"))
	}

	jvm := config.JVM{UID: os.Getuid(), ReadFile: s.read, ReadDir: fsx.OS{}.ReadDir}
	if s.settings.JVM != nil {
		jvm = *s.settings.JVM
	}
	login, err := kerberos.NewLogin(service, jaas.Options, jvm, s.read)
	if err != nil {
		return err
	}
	s.principal = "User:" + login.ShortName()
	s.login = kerberosLogin{Login: login, settings: s.settings}
	return nil
}

// kerberosLogin reports a failure to get a ticket as an unusable setting, because such a failure
// proves nothing about the Kafka server.
type kerberosLogin struct {
	*kerberos.Login
	settings Settings
}

func (k kerberosLogin) Authenticate(ctx context.Context, server string) (sasl.Session, []byte, error) {
	session, message, err := k.Login.Authenticate(ctx, server)
	if _, isExplained := errors.AsType[*fault.Error](err); isExplained {
		err = k.settings.blamePlugin(k.settings.explainUnusable(err))
	}
	return session, message, err
}
