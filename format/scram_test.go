package format_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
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
	base := loadNode(t, r, staticConfig, t.TempDir()+"/d")
	rapid.Check(t, func(t *rapid.T) {
		password := rapid.StringMatching(`[a-zA-Z0-9.]{1,20}`).Draw(t, "password")
		salt := rapid.SliceOfN(rapid.Byte(), 1, 24).Draw(t, "salt")
		mechanism := rapid.SampledFrom([]struct {
			name string
			code int8
			hash scram.HashGeneratorFcn
		}{
			{name: "SCRAM-SHA-256", code: 1, hash: scram.SHA256},
			{name: "SCRAM-SHA-512", code: 2, hash: scram.SHA512},
		}).Draw(t, "mechanism")
		argument := fmt.Sprintf("%s=[name=ann,salt=%s,iterations=4097,password=%s]",
			mechanism.name, base64.StdEncoding.EncodeToString(salt), password)

		req := format.Request{Release: r, Node: base, ClusterID: testCluster, Scram: []string{argument}}
		plan, err := format.NewPlan(seeded(req))
		if err != nil {
			t.Fatal(err)
		}

		client, err := mechanism.hash.NewClient("ann", password, "")
		if err != nil {
			t.Fatal(err)
		}
		want, err := client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: string(salt), Iters: 4097})
		if err != nil {
			t.Fatal(err)
		}

		got := scramUsers(plan)[0]
		parametersMatch := got.Mechanism == mechanism.code && got.Iterations == 4097 && bytes.Equal(got.Salt, salt)
		keysMatch := bytes.Equal(got.StoredKey, want.StoredKey) && bytes.Equal(got.ServerKey, want.ServerKey)
		if !parametersMatch || !keysMatch {
			t.Fatalf("%s: %+v; want %+v", argument, got, want)
		}
	})
}

func TestScramDefaults(t *testing.T) {
	for _, r := range []release.Release{release.V3_5, release.V3_9} {
		req := scramRequest(t, r, "SCRAM-SHA-256=[name=ann,password=x]", "SCRAM-SHA-512=[name=ann,password=x]")
		plan := mustPlan(t, req)
		users := scramUsers(plan)
		if len(users) != 2 {
			t.Fatalf("%s: users = %+v, want two", r, users)
		}
		if users[0].Iterations != 4096 || len(users[0].Salt) == 0 || bytes.Equal(users[0].Salt, users[1].Salt) {
			t.Errorf("%s: users = %+v, want two with 4096 iterations and distinct salts", r, users)
		}
	}
}

// TestScramRefusals verifies that an invalid argument is rejected without being quoted,
// because it contains a password.
func TestScramRefusals(t *testing.T) {
	tests := map[string]string{
		"secret":                                 "must begin with SCRAM-SHA-256=",
		"SCRAM-SHA-1=[name=ann,password=x]":      "must begin with SCRAM-SHA-256=",
		"SCRAM-SHA-256=name=ann,password=secret": "must be enclosed in [ ]",

		"SCRAM-SHA-256=[name=ann,password=a,secret]":   "a password cannot contain a comma",
		"SCRAM-SHA-256=[password=secret]":              "name is missing",
		"SCRAM-SHA-256=[name=ann,password=]":           "password is empty",
		"SCRAM-SHA-256=[name=ann,saltedpassword=c2Vj]": "either password, or",

		"SCRAM-SHA-256=[name=ann,salt=N3E=,saltedpassword=!secret]":       "saltedpassword is not valid base64",
		"SCRAM-SHA-256=[name=ann,salt=!,password=secret]":                 "salt is not valid base64",
		"SCRAM-SHA-256=[name=ann,salt=N3E=,iterations=1,password=secret]": "from 4096 to 16384",
	}

	for argument, want := range tests {
		req := scramRequest(t, release.Newest(), argument)
		req.ScramSources = map[int]string{0: "users:3: "}
		got := mustReject(t, req)
		text := got.Error() + got.Hint
		if !strings.HasPrefix(text, "users:3: ") || !strings.Contains(text, want) || strings.Contains(text, "secret") {
			t.Errorf("%q: error = %+v, want the location and %q without the password", argument, got, want)
		}
	}
}

func TestScramNeedsMetadataVersion(t *testing.T) {
	req := scramRequest(t, release.Newest(), "SCRAM-SHA-256=[name=ann,password=x]")
	req.ReleaseVersion = new("3.4")
	if got := mustReject(t, req); !strings.Contains(got.Error(), "does not support SCRAM users") {
		t.Errorf("error = %v, want one about missing SCRAM support in 3.4", got)
	}
}
