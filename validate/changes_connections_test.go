package validate_test

import (
	"encoding/json"
	"strings"
	"testing"
)

// TestChangesToSecurity makes each change in one rolling restart, and then as its fix advises.
func TestChangesToSecurity(t *testing.T) {
	// Each stage is a list of lines for all nodes. Every password contains the word hunter.
	const (
		tls      = "listener.security.protocol.map=CONTROLLER:SSL,INTERNAL:PLAINTEXT,OTHER:PLAINTEXT\n"
		keystore = "ssl.keystore.location=/node.p12\nssl.keystore.password=hunter0\n"
		versions = tls + keystore + "ssl.enabled.protocols="

		sasl = "listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:SASL_PLAINTEXT,OTHER:PLAINTEXT\n" +
			"sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\n"
		plain = sasl + "listener.name.internal.plain.sasl.jaas.config=" +
			"org.apache.kafka.common.security.plain.PlainLoginModule required \\\n  "
		asOld    = plain + `username="old" password="hunter1" `
		asNew    = plain + `username="new" password="hunter2" `
		oldUser  = `user_old="hunter1";` + "\n"
		newUser  = `user_new="hunter2";` + "\n"
		twoUsers = `user_old="hunter1" ` + newUser

		scram = "listener.name.internal.scram-sha-512.sasl.jaas.config=" +
			`org.apache.kafka.common.security.scram.ScramLoginModule required username="old" password="hunter3";` + "\n"
		enable   = "listener.name.internal.sasl.enabled.mechanisms="
		useSCRAM = "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n"

		superUsers = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n" +
			"super.users=User:ANONYMOUS;"
	)
	requireCertificate := []string{"", "#brokers\n" + keystore, "#brokers\n" + keystore + "ssl.client.auth=required\n"}
	for i, stage := range requireCertificate {
		requireCertificate[i] = tls + "#controllers\n" + keystore + stage
	}

	tests := []struct {
		name   string
		stages []string
		want   string // a part of the only finding, as JSON
	}{
		{
			name:   "TLS version",
			stages: []string{versions + "TLSv1.2", versions + "TLSv1.2,TLSv1.3", versions + "TLSv1.3"},
			want:   "enable both the old and the new TLS versions",
		},
		{
			name: "certificate becomes required", stages: requireCertificate,
			want: "give every node a keystore for listener CONTROLLER, and then set ssl.client.auth=required",
		},
		{
			name:   "certificate is removed",
			stages: []string{requireCertificate[2], requireCertificate[1], requireCertificate[0]},
			want:   "set ssl.client.auth=none, and then remove the keystores",
		},
		{
			name: "mechanism",
			stages: []string{
				asOld + oldUser,
				asOld + oldUser + scram + enable + "PLAIN,SCRAM-SHA-512",
				asOld + oldUser + scram + useSCRAM + enable + "PLAIN,SCRAM-SHA-512",
				sasl + scram + useSCRAM + enable + "SCRAM-SHA-512",
			},
			want: enable + "PLAIN,SCRAM-SHA-512, keep the old JAAS entries, and add listener.name.internal.scram",
		},
		{
			name:   "user",
			stages: []string{asOld + oldUser, asOld + twoUsers, asNew + twoUsers, asNew + newUser},
			want:   "user new, which is not defined on a node with the old configuration",
		},
		{
			name: "password",
			stages: []string{
				asOld + oldUser, asOld + twoUsers, asNew + twoUsers, asNew + newUser,
				asNew + `user_old="hunter4" ` + newUser,
				plain + `username="old" password="hunter4" user_old="hunter4" ` + newUser,
			},
			want: "was=INTERNAL:credentials",
		},
		{
			name: "super user",
			stages: []string{
				asOld + twoUsers + superUsers + "User:old",
				asOld + twoUsers + superUsers + "User:old;User:new",
				asNew + twoUsers + superUsers + "User:old;User:new",
				asNew + twoUsers + superUsers + "User:new",
			},
			want: "add the new principal to super.users",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			first := clusterWithLines(tt.stages[0])
			last := clusterWithLines(tt.stages[len(tt.stages)-1])
			changes := findChanges(t, first, last)
			printed, err := json.Marshal(changes)
			if err != nil {
				t.Fatal(err)
			}
			if len(changes) != 1 || !strings.Contains(string(printed), tt.want) {
				t.Fatalf("one restart: got %s, want one finding with %q", printed, tt.want)
			}
			if strings.Contains(string(printed)+changes[0].Excerpt, "hunter") {
				t.Errorf("the finding has a password: %s, excerpt %q", printed, changes[0].Excerpt)
			}

			for i, stage := range tt.stages[1:] {
				changes := findChanges(t, clusterWithLines(tt.stages[i]), clusterWithLines(stage))
				if len(changes) > 0 {
					t.Errorf("restart %d: got %q, want no finding", i+1, changes[0].Message)
				}
			}
		})
	}
}

// clusterWithLines adds lines to every file of propertiesCluster. The brokers do not get the lines between the
// comments #controllers and #brokers, or after the former if the latter is missing.
func clusterWithLines(lines string) memoryFS {
	common, rest, _ := strings.Cut(lines, "#controllers\n")
	_, brokerLines, _ := strings.Cut(rest, "#brokers\n")

	files := propertiesCluster()
	for name := range files {
		if strings.HasPrefix(name, "b") {
			files[name] += common + brokerLines
		} else {
			files[name] += lines
		}
	}
	return files
}
