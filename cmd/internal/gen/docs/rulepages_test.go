package main

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate"
)

func TestValidateRulePagesHaveExamples(t *testing.T) {
	files := map[string][]byte{}
	if err := addPages(files); err != nil {
		t.Fatal(err)
	}

	for _, rule := range validate.Rules() {
		page := string(files["rules/"+rule.Slug+".md"])
		for _, heading := range []string{"Incorrect example:", "Correct example:"} {
			if !strings.Contains(page, "\n"+heading+"\n\n```") {
				t.Errorf("the page of %s has no code block under %q", rule.Slug, heading)
			}
		}
	}
}
