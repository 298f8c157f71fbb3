package release

import (
	"slices"
	"strings"
	"testing"
)

func TestHideSecretsLeavesNoSecret(t *testing.T) {
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	texts := []string{
		`+ export KAFKA_SASL_JAAS_CONFIG=` + module + `username="Zq7" password="Zq7a" user_alice="Zq7b";`,
		`#listener.name.a.plain.sasl.jaas.config = ` + module + `custom="Zq7";`,
		"sasl.jaas.config=" + module + "\\\n  custom=\"Zq7\" \\\n  other=Zq7;",
		`KAFKA_SASL_JAAS_CONFIG: ` + module + `custom="Zq7";`,
		`  user_alice="a Zq7"`,
		`  "user_a@example.com"="a Zq7"`,
		`{"log":"KafkaServer {\nuser_alice=\"a Zq7\" password=\"b Zq7\";"}`,
		`password="a\" Zq7"`,
		`password="a Zq7`,
		`password=a;Zq7`,
		`login failed with password=correct Zq7 for user=alice secret=battery Zq7`,
		`Server=db;Uid=a;Pwd=correct Zq7; Encrypt=true`,
		`WARN config {db.password: correct Zq7}`,
		`cannot parse "db.password=correct Zq7"`,
		`using password='correct Zq7' to log in`,
		`DefaultEndpointsProtocol=https;AccountName=a;AccountKey=Zq7+a/Zq7==;EndpointSuffix=core.windows.net`,
		`Endpoint=sb://a.servicebus.windows.net/;SharedAccessKeyName=root;SharedAccessKey=Zq7+a=`,
		`fs.azure.account.key.a.blob.core.windows.net=Zq7`,
		`GET https://a.blob.core.windows.net/c?sv=2024-11-04&sig=Zq7%2BZq7%3D&sp=r failed`,
		`SharedAccessSignature sr=a&sig=Zq7&se=1`,
		`GET https://a.s3.amazonaws.com/k?X-Amz-Expires=60&X-Amz-Signature=Zq7`,
		`passphrase: Zq7`,
		`passphrase: correct horse Zq7`,
		`#ssl.key.password=correct horse Zq7`,
		"ssl.key.password=a\\\n  Zq7",
		`cannot reach https://svc:Zq7/Zq7+a=@idp.example.com/token`,
		`cannot reach https://svc:Zq7@Zq7/Zq7@idp.example.com/token`,
		`cannot reach https://svc:12/Zq7@Zq7@idp.example.com/token`,
		`controller.quorum.bootstrap.servers=a:9093,svc:Zq7@b:9093,svc:/Zq7@Zq7@127.0.0.1:9093`,
		`controller.quorum.voters=1@svc:Zq7@a,2@svc:7Zq7@[::1]:9093`,
		`Unable to parse svc:Zq7@a:9092 to a broker endpoint`,
		`#confluent.license=Zq7`,
		`+ curl -s -u admin:Zq7 https://registry`,
		`+ curl --user 'admin:a Zq7' https://registry`,
		`KEYSTORE_PASS=Zq7`,
		`PRIVATE://kafka:9092,secret:Zq7`,
		`secret:12Zq7`,
		`user=a;Password=no Zq7`,
		`keytool -list -storepass Zq7 -keystore a.jks`,
		`login --password 'a Zq7'`,
		`cannot reach https://svc:Zq7@idp.example.com/token`,
		`jdbc:postgresql://db/kafka?user=a&password=Zq7&ssl=true`,
		`curl -H 'Authorization: Bearer Zq7' https://idp`,
		`rejected bearer Zq7abcdefgh`,
		`got eyJhbGciOiZq7.eyJzdWIiOiZq7.Zq7`,
		"-----BEGIN PRIVATE KEY-----\nZq7\nZq7\n-----END PRIVATE KEY-----",
		`Value not specified for key 'Zq7' in JAAS config`,
	}
	for _, text := range texts {
		got := HideSecrets(text + "\nstep 3 failed")
		if strings.Contains(got, "Zq7") || !strings.HasSuffix(got, "\nstep 3 failed") {
			t.Errorf("HideSecrets(%q + next line) = %q, want no secret and the next line", text, got)
		}
		if again := HideSecrets(got); again != got {
			t.Errorf("HideSecrets(%q) = %q, want no further change", got, again)
		}
	}
}

func TestHideSecretsKeepsOtherText(t *testing.T) {
	texts := []string{
		`listeners=PLAINTEXT://:9092,CONTROLLER://1@kafka:9093`,
		`delegation.token.max.lifetime.ms=1000`,
		`ssl.key.password=${env:PASSWORD}`,
		`the server requires basic authentication`,
		`GET https://registry:8443/users/a@example.com`,
		`GET https://[::1]:8443/users/a@example.com`,
		`docker run -u 1000:1000 apache/kafka`,
		`curl -sS https://registry:8443/subjects`,
		`git clone ssh://git@example.com/repo`,
		`controller.quorum.voters=1@a:9093,2@b:9093;3@c:9093 4@d:90935@e:9093`,
		`super.users=User:kafka@EXAMPLE.COM,User:kafka/a@EXAMPLE.COM`,
		`image=kafka:4.3.1@sha256:0123456789abcdef`,
		`inspect topics a:/data@2026-01-31T10:00:00Z`,
		`PRIVATE://kafka.private.example:9092,TOKEN://:9093`,
		`PRIVATE:SSL,TOKEN:SASL_SSL`,
		`https://token-service:8443/keys`,
		`ssh -o PasswordAuthentication=no`,
	}
	for _, text := range texts {
		if got := HideSecrets(text); got != text {
			t.Errorf("HideSecrets(%q) = %q, want no change", text, got)
		}
	}
}

func TestFindSecrets(t *testing.T) {
	const value = `a.Module required username="admin" password="a b" user_bob=c tokenEndpoint="https://idp";`
	want := []string{"a b", "c"}
	if got := FindSecrets(value); !slices.Equal(got, want) {
		t.Errorf("FindSecrets(%q) = %q, want %q", value, got, want)
	}
}

func TestHideSecretsKeepsRequestType(t *testing.T) {
	const line = "RequestHeader(apiKey=DESCRIBE_CLUSTER, apiVersion=2) from a plugin with apiKey=CANARY"
	want := "RequestHeader(apiKey=DESCRIBE_CLUSTER, apiVersion=2) from a plugin with apiKey=" + Redacted
	if got := HideSecrets(line); got != want {
		t.Errorf("HideSecrets(%q) = %q, want %q", line, got, want)
	}
}

func TestHideSecretsKeepsTheNextAssignment(t *testing.T) {
	const line = "connecting with password=correct horse, user=alice"
	want := "connecting with password=" + Redacted + ", user=alice"
	if got := HideSecrets(line); got != want {
		t.Errorf("HideSecrets(%q) = %q, want %q", line, got, want)
	}
}
