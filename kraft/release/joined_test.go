package release

import (
	"slices"
	"strings"
	"testing"
)

// TestCutJoinedSecret joins each secret to each value in each way.
func TestCutJoinedSecret(t *testing.T) {
	names := []string{
		"listener.name.a.scram-sha-256.sasl.jaas.config", "listener.name.a.ssl.keystore.key",
		"KAFKA_SSL_KEY_PASSWORD", "ldap.bind.password", "rsm.config.secret.access.key", "PGPASSWORD",
		"confluent.license", "encryption.key", "ldap.pass",
	}
	names = append(names, secretWords...)
	for _, key := range configKeys {
		if isPassword(key.Type) {
			names = append(names, key.Name)
		}
	}

	for _, setting := range []string{
		"log.dirs=/var/lib/kafka", "log.dirs=", "listeners=A://:9092", "broker.rack=${env:RACK}",
		"sasl.oauthbearer.token.endpoint.url=https://idp/token?a=b",
	} {
		key, value, _ := strings.Cut(setting, "=")
		for _, name := range names {
			for _, joint := range []string{"", " ", ",", "\n"} {
				start := value + joint + name + "="
				for _, joined := range []string{start + "a, Zq7", start + Redacted} {
					if got, isMistake := CutJoinedSecret(key, joined); got != start+Redacted || !isMistake {
						t.Errorf("CutJoinedSecret(%q, %q) = %q, %t; want %q, true",
							key, joined, got, isMistake, start+Redacted)
					}
				}
			}
		}
	}
}

func TestHideJoinedSecrets(t *testing.T) {
	onFirstLine := []JoinedSecret{{Key: "broker.rack", Line: 1}}
	afterBackslash := []JoinedSecret{{Key: "broker.rack", Line: 2, FollowsBackslash: true}}
	tests := []struct {
		file, want string
		mistakes   []JoinedSecret
	}{
		{
			"broker.rack=a\\\nssl.key.password=Zq7\nnode.id=1\n",
			"broker.rack=a\\\nssl.key.password=(redacted)\nnode.id=1\n", afterBackslash,
		},
		{"broker.rack=a\\\nssl.key.password:Zq7", "broker.rack=a\\\nssl.key.password:(redacted)", afterBackslash},
		{"broker.rack=a \\\nssl.key.password Zq7", "broker.rack=a \\\nssl.key.password (redacted)", afterBackslash},
		{
			"broker.rack=a\\\r\n sasl.jaas.config = Module required \\\r\n pin=Zq7;\r\nnode.id=1",
			"broker.rack=a\\\r\n sasl.jaas.config =(redacted)\\\r\n\r\nnode.id=1", afterBackslash,
		},
		{
			"broker.rack=a\\\nbssl.key.password=Zq7", "broker.rack=a\\\nbssl.key.password=(redacted)",
			[]JoinedSecret{{Key: "broker.rack", Line: 2}},
		},
		{`broker.rack=a\nssl.key.password\=Zq7`, `broker.rack=a\nssl.key.password\=(redacted)`, onFirstLine},
		{"broker.rack=aldap.bind.password: Zq7", "broker.rack=aldap.bind.password:(redacted)", onFirstLine},
		{"broker.rack=as3.secret.access.key:Zq7", "broker.rack=as3.secret.access.key:(redacted)", onFirstLine},
		{"broker.rack=aconfluent.license: Zq7", "broker.rack=aconfluent.license:(redacted)", onFirstLine},
		{"broker.rack=/a/secret=Zq7/abc", "broker.rack=/a/secret=(redacted)", onFirstLine},
		{"broker.rack=aapikey=Zq7", "broker.rack=aapikey=(redacted)", onFirstLine},
		{"broker.rack=aplugin.url=https://a:Zq7@b", "broker.rack=aplugin.url=(redacted)", onFirstLine},
		{
			"ssl.keystore.password=assl.key.password=Zq7", "ssl.keystore.password=assl.key.password=(redacted)",
			[]JoinedSecret{{Key: "ssl.keystore.password", Line: 1}},
		},
		{
			"sasl.jaas.config=M required;ssl.key.password=Zq7",
			"sasl.jaas.config=M required;ssl.key.password=(redacted)",
			[]JoinedSecret{{Key: "sasl.jaas.config", Line: 1}},
		},
		{"plugin.options=user=a;password=Zq7", "plugin.options=user=a;password=(redacted)", nil},
	}
	for _, test := range tests {
		got, mistakes := HideJoinedSecrets([]byte(test.file))
		if string(got) != test.want || !slices.Equal(mistakes, test.mistakes) {
			t.Errorf("HideJoinedSecrets(%q) = %q, %v; want %q, %v", test.file, got, mistakes, test.want, test.mistakes)
		}
	}
}

// A value that is cut by mistake stops a healthy node, or breaks a connection.
func TestHideJoinedSecretsKeepsIntendedValues(t *testing.T) {
	for _, file := range []string{
		"sasl.jaas.config=Module required \\\n oauth.client.secret=Zq7 ssl.truststore.password=\"a\";",
		"sasl.oauthbearer.token.endpoint.url=https://idp/token?\\\n client_secret=Zq7&api.key=Zq7",
		"controller.quorum.bootstrap.servers=a:9093,\\\n b.private.example:9093",
		"log.dirs=/mnt/private.disk=1/kafka",
		"log.dirs=/mnt/secret=1,/mnt/env=prod,/srv/password-service",
		"log.dirs=/mnt/zone.key=a/kafka",
		"log.dirs=/mnt/zone.key=eu-west-1a/kafka,/mnt/token=true",
		"log.dirs=/mnt/env_private=1",
		"listeners=VPC_PRIVATE://kafka.private:${PORT},OAUTH_TOKEN://kafka.private:",
		"listener.security.protocol.map=VPC_PRIVATE:SSL,OAUTH_TOKEN:SASL_SSL",
		"max.connections.per.ip.overrides=app.private:100000,b.private:5",
		"broker.rack=subnet_private=a",
		"advertised.listeners=A://kafka.secret:9092,B://a.token:9093",
		"ssl.keystore.location=/etc/ssl.keystore.key",
		"ssl.keystore.location=/etc/ssl.keystore.key ",
		"ssl.keystore.type=PEM # needs ssl.keystore.key as well",
		"ssl.principal.mapping.rules=RULE:^CN=(.*?),OU=private.example,O=(.*)$/$1/L",
		"super.users=User:CN=secret.example,OU=a;User:b",
		"broker.rack=${dir:/run/ssl.key.password:rack}",
		"broker.rack={{ lookup('vault', password='a') }}",
		"broker.rack=a_PWD-b==",
		"delegation.token.expiry.time.ms=1delegation.token.max.lifetime.ms=2",
		"ssl.key.password=a.secret=b",
		"#ssl.key.password=example",
	} {
		if got, mistakes := HideJoinedSecrets([]byte(file)); string(got) != file || mistakes != nil {
			t.Errorf("HideJoinedSecrets(%q) = %q, %v; want no change", file, got, mistakes)
		}
	}
}

func TestCutJoinedVariable(t *testing.T) {
	for _, start := range []string{"-Xmx1GKAFKA_SSL_KEY_PASSWORD=", "4.1.0 DB_PASSWORD=", "1IDP_URL="} {
		value := start + "https://a:Zq7@b"
		if got, isMistake := CutJoinedVariable(value); got != start+Redacted || !isMistake {
			t.Errorf("CutJoinedVariable(%q) = %q, %t; want %q, true", value, got, isMistake, start+Redacted)
		}
	}

	for _, value := range []string{
		"-Djavax.net.ssl.keyStorePassword=a -DDB_PASSWORD=b",
		"--override ssl.key.password=a",
		"set -e\nexport DB_PASSWORD=a\n",
	} {
		if got, isMistake := CutJoinedVariable(value); got != value || isMistake {
			t.Errorf("CutJoinedVariable(%q) = %q, %t; want no change", value, got, isMistake)
		}
	}
}
