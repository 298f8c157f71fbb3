package release

import "testing"

// TestMisspelledPasswordsAreSensitive deletes, inserts, replaces and swaps one letter at
// each position of every password key.
func TestMisspelledPasswordsAreSensitive(t *testing.T) {
	for _, key := range configKeys {
		if key.Type != TypePassword {
			continue
		}
		for _, typo := range typosOf(NormalizeName(key.Name)) {
			if _, isRealKey := ConfigKeyReleases(typo); isRealKey {
				continue
			}
			if !Sensitive(typo) {
				t.Errorf("Sensitive(%q) = false, want true for a typo of %s", typo, key.Name)
			}
		}
	}
}

// typosOf returns name with one typo, at each position other than the first and the last.
func typosOf(name string) []string {
	var typos []string
	for i := 1; i < len(name)-1; i++ {
		before := name[:i]
		letter := name[i : i+1]
		after := name[i+1:]
		typos = append(typos,
			before+after,                      // deleted
			before+"z"+letter+after,           // inserted
			before+"z"+after,                  // replaced
			before+after[:1]+letter+after[1:], // swapped with the next letter
		)
	}
	return typos
}

// TestLooksSecret checks the heuristic for known and unknown names.
func TestLooksSecret(t *testing.T) {
	tests := map[string]bool{
		"my.plugin.url":               false,
		"my.plugin.timeout":           false,
		"ldap.bypass.cache":           false,
		"my.keys.count":               false,
		"ldap.bind.pass":              true,
		"s3.access.key":               true,
		"ssl.key.password":            true,
		"password.encoder.iterations": false,
	}

	for name, want := range tests {
		if got := LooksSecret(name); got != want {
			t.Errorf("LooksSecret(%q) = %t, want %t", name, got, want)
		}
	}
}

func BenchmarkSensitive(b *testing.B) {
	for _, name := range []string{"ssl.keystore.type", "cleanup.policy", "my.plugin.connection.timeout.ms"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Sensitive(name)
			}
		})
	}
}

// TestSensitive checks that PASSWORD keys and unknown names are sensitive, except for
// obvious misspellings of keys that are not secret.
func TestSensitive(t *testing.T) {
	tests := map[string]bool{
		"ssl.keystore.password":                                 true,
		"ssl.key.password":                                      true,
		"sasl.jaas.config":                                      true,
		"listener.name.internal.ssl.keystore.password":          true,
		"listener.name.internal.scram-sha-256.sasl.jaas.config": true,
		"listener.name.internal.ssl.keystore.location":          false,
		"log.retention.ms":                                      false,
		"retention.ms":                                          false,
		"password.encoder.secret":                               true,
		"password.encoder.iterations":                           false,
		"my.plugin.api.key":                                     true,
		"my.plugin.Password":                                    true,
		"my.plugin.timeout":                                     true,
		"delegation.token.max.lifetime.ms":                      false,
		"delegation.token.secret.key":                           true,
		"listener.name.":                                        true,
		"ssl.truststore.certificates":                           true,
		"my.plugin.passphrase":                                  true,
		"confluent.license.secret.somewhere":                    true,
		"my.plugin.passwd":                                      true,
		"ldap.bind.pass":                                        true,
		"ldap.bind_pass":                                        true,
		"ldap.bypass.cache":                                     true,
		"my.pwd":                                                true,
		"s3.access.key":                                         true,
		"my.encryptionKey":                                      true,
		"my.keys.count":                                         true,
		"sasl.login.creds":                                      true,
		"basic.auth.user.info":                                  true,
		"confluent.license":                                     true,
		"ssl.keystore.pasword":                                  true,
		"ssl.kye.pasword":                                       true,
		"SSL_TRUSTSTORE_PASSWRD":                                true,
		"listener.name.a.ssl.key.passwrd":                       true,
		"sl.keystore.type":                                      false,
		"num.netwrok.threads":                                   false,
		"super.users":                                           false,
		"opa.bearer":                                            true,
		"my.plugin.url":                                         true,
		"consumer.session.timeout.ms":                           false,
		"leader.replication.throttled.rate":                     false,
		"metrics":                                               false,
	}

	for name, want := range tests {
		if got := Sensitive(name); got != want {
			t.Errorf("Sensitive(%q) = %t, want %t", name, got, want)
		}
	}
}

func TestHideSecrets(t *testing.T) {
	tests := map[string]string{
		`node.id=1`:                        `node.id=1`,
		`set ssl.key.password=a b x=1`:     `set ssl.key.password=(redacted) x=1`,
		`{"token": "a b"}`:                 `{"token": (redacted)}`,
		`password.encoder.iterations=4096`: `password.encoder.iterations=4096`,
		`required password='a b';`:         `required password=(redacted);`,
	}

	for text, want := range tests {
		if got := HideSecrets(text); got != want {
			t.Errorf("HideSecrets(%q) = %q, want %q", text, got, want)
		}
	}
}
