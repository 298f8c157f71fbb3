package format_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/xdg-go/scram"
	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// scramRequest returns a request with the given values of --add-scram.
func scramRequest(t *testing.T, r release.Release, arguments ...string) format.Request {
	t.Helper()
	req := newRequest(t, r, staticConfig, t.TempDir()+"/d")
	req.Scram = arguments
	return req
}

// scramUsers returns the SCRAM credentials among the plan's bootstrap records.
func scramUsers(plan *format.Plan) []*metadata.UserScramCredentialRecord {
	var found []*metadata.UserScramCredentialRecord
	for _, record := range plan.Records {
		if user, ok := record.(*metadata.UserScramCredentialRecord); ok {
			found = append(found, user)
		}
	}
	return found
}

// TestScramKeys verifies that the derived keys match those of an independent
// implementation of RFC 5802.
func TestScramKeys(t *testing.T) {
	r := release.Newest()
	node := loadNode(t, r, staticConfig, t.TempDir()+"/d")
	const iterations = 4097 // differs from the default
	mechanisms := []struct {
		name string
		code int8 // in the credential record
		hash scram.HashGeneratorFcn
	}{
		{name: "SCRAM-SHA-256", code: 1, hash: scram.SHA256},
		{name: "SCRAM-SHA-512", code: 2, hash: scram.SHA512},
	}

	rapid.Check(t, func(t *rapid.T) {
		password := rapid.StringMatching(`[a-zA-Z0-9.]{1,20}`).Draw(t, "password")
		salt := rapid.SliceOfN(rapid.Byte(), 1, 24).Draw(t, "salt")
		mechanism := rapid.SampledFrom(mechanisms).Draw(t, "mechanism")
		argument := fmt.Sprintf("%s=[name=ann,salt=%s,iterations=%d,password=%s]",
			mechanism.name, base64.StdEncoding.EncodeToString(salt), iterations, password)

		req := format.Request{Release: r, Node: node, ClusterID: testCluster, Scram: []string{argument}}
		plan, err := format.NewPlan(seeded(req))
		if err != nil {
			t.Fatal(err)
		}

		client, err := mechanism.hash.NewClient("ann", password, "")
		if err != nil {
			t.Fatal(err)
		}
		keys, err := client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: string(salt), Iters: iterations})
		if err != nil {
			t.Fatal(err)
		}

		want := &metadata.UserScramCredentialRecord{
			Name:       "ann",
			Mechanism:  mechanism.code,
			Salt:       salt,
			Iterations: iterations,
			StoredKey:  keys.StoredKey,
			ServerKey:  keys.ServerKey,
		}
		if got := scramUsers(plan)[0]; !reflect.DeepEqual(got, want) {
			t.Fatalf("record for %s = %+v, want %+v", argument, got, want)
		}
	})
}

func TestScramDefaults(t *testing.T) {
	// Kafka 3.9 introduced a new parser for --add-scram.
	releases := []release.Release{release.V3_5, release.V3_9}
	for _, r := range releases {
		t.Run(r.String(), func(t *testing.T) {
			req := scramRequest(t, r, "SCRAM-SHA-256=[name=ann,password=x]", "SCRAM-SHA-512=[name=ann,password=x]")
			users := scramUsers(mustPlan(t, req))
			if len(users) != 2 {
				t.Fatalf("users = %+v, want two", users)
			}

			first := users[0]
			second := users[1]
			const wantIterations = 4096
			if first.Iterations != wantIterations {
				t.Errorf("iterations = %d, want %d", first.Iterations, wantIterations)
			}
			if len(first.Salt) == 0 {
				t.Error("salt is empty, want a random salt")
			}
			if bytes.Equal(first.Salt, second.Salt) {
				t.Errorf("both users have the salt %q, want distinct salts", first.Salt)
			}
		})
	}
}

// TestScramRefusals verifies that an invalid argument is rejected without being quoted,
// because it contains a password.
func TestScramRefusals(t *testing.T) {
	tests := []struct {
		name     string
		argument string
		want     string
	}{
		{
			name:     "no mechanism",
			argument: "secret",
			want:     "must begin with SCRAM-SHA-256=",
		},
		{
			name:     "unknown mechanism",
			argument: "SCRAM-SHA-1=[name=ann,password=x]",
			want:     "must begin with SCRAM-SHA-256=",
		},
		{
			name:     "no brackets",
			argument: "SCRAM-SHA-256=name=ann,password=secret",
			want:     "must be enclosed in [ ]",
		},
		{
			name:     "comma in the password",
			argument: "SCRAM-SHA-256=[name=ann,password=a,secret]",
			want:     "a password cannot contain a comma",
		},
		{
			name:     "no name",
			argument: "SCRAM-SHA-256=[password=secret]",
			want:     "name is missing",
		},
		{
			name:     "empty password",
			argument: "SCRAM-SHA-256=[name=ann,password=]",
			want:     "password is empty",
		},
		{
			name:     "salted password without a salt",
			argument: "SCRAM-SHA-256=[name=ann,saltedpassword=c2Vj]",
			want:     "either password, or",
		},
		{
			name:     "malformed salted password",
			argument: "SCRAM-SHA-256=[name=ann,salt=N3E=,saltedpassword=!secret]",
			want:     "saltedpassword is not valid base64",
		},
		{
			name:     "malformed salt",
			argument: "SCRAM-SHA-256=[name=ann,salt=!,password=secret]",
			want:     "salt is not valid base64",
		},
		{
			name:     "too few iterations",
			argument: "SCRAM-SHA-256=[name=ann,salt=N3E=,iterations=1,password=secret]",
			want:     "from 4096 to 16384",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const source = "users:3: "
			req := scramRequest(t, release.Newest(), test.argument)
			req.ScramSources = map[int]string{0: source}

			err := mustReject(t, req)
			message := err.Error() + "\n" + err.Hint
			if !strings.HasPrefix(message, source) {
				t.Errorf("message = %q, want prefix %q", message, source)
			}
			if !strings.Contains(message, test.want) {
				t.Errorf("message = %q, want it to contain %q", message, test.want)
			}
			if strings.Contains(message, "secret") {
				t.Errorf("message = %q, want it without the password", message)
			}
		})
	}
}

func TestScramNeedsMetadataVersion(t *testing.T) {
	req := scramRequest(t, release.Newest(), "SCRAM-SHA-256=[name=ann,password=x]")
	req.ReleaseVersion = new("3.4")
	if got := mustReject(t, req); !strings.Contains(got.Error(), "does not support SCRAM users") {
		t.Errorf("error = %v, want one about missing SCRAM support in 3.4", got)
	}
}
