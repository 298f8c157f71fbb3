package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
)

const maxJAASFileSize = 1 << 20

// ParseJAASFile returns the login modules of each section of a JAAS file:
//
//	NAME { MODULE FLAG [KEY=VALUE]... ; ... };
//
// An error has a line number but never quotes the file: after a misplaced quotation mark,
// any token can be part of a password.
func ParseJAASFile(content string) (map[string][]*Login, error) {
	if len(content) > maxJAASFileSize {
		return nil, errors.New("the file exceeds the size limit of 1 MiB")
	}

	p := &jaasParser{tokens: java.NewFileTokenizer(content)}
	p.tokens.Next()
	sections := map[string][]*Login{}
	for p.err == nil && p.tokens.Type != java.EOF {
		name := p.tokens.Text
		if _, exists := sections[name]; exists {
			p.fail("a unique section name, but found a duplicate")
		}
		p.tokens.Next()
		sections[name] = p.parseSection()
	}
	if p.err != nil {
		return nil, p.err
	}
	return sections, nil
}

// A jaasParser parses a JAAS file. Each method starts at the current token and advances
// past the tokens that it reads. After a syntax error, all loops end.
type jaasParser struct {
	tokens *java.Tokenizer
	err    error // the first syntax error
}

// parseSection parses "{ MODULE... };", which follows the name of a section.
func (p *jaasParser) parseSection() []*Login {
	var logins []*Login
	p.expect('{', "'{' after the section name")
	for p.err == nil && p.tokens.Type != '}' {
		logins = append(logins, p.parseModule())
	}
	p.expect('}', "'}'")
	p.expect(';', "';' after '}'")
	return logins
}

// parseModule parses "MODULE FLAG [KEY=VALUE]... ;".
func (p *jaasParser) parseModule() *Login {
	login := &Login{Module: p.expectText("a login module or '}'"), Options: map[string]string{}}

	const flags = "a control flag (required, requisite, sufficient or optional)"
	if !slices.Contains(controlFlags, strings.ToUpper(p.tokens.Text)) {
		p.fail(flags)
	}
	p.expectText(flags)

	for p.err == nil && p.tokens.Type != ';' {
		key := p.expectText("an option or ';'")
		p.expect('=', "'=' after the option name")
		login.Options[key] = p.expectText("a value in double quotes")
	}
	p.expect(';', "';'")
	return login
}

// expect reads one symbol. The description names the symbol in a syntax error.
func (p *jaasParser) expect(symbol rune, description string) {
	if p.tokens.Type != symbol {
		p.fail(description)
	}
	p.tokens.Next()
}

// expectText reads a word or a string. Unlike sasl.jaas.config, a file cannot use single quotes.
func (p *jaasParser) expectText(description string) string {
	if p.tokens.Type != java.Word && p.tokens.Type != '"' {
		p.fail(description)
	}
	value := p.tokens.Text
	p.tokens.Next()
	return value
}

// fail records a syntax error at the current token, unless there already is one.
func (p *jaasParser) fail(expected string) {
	if p.err == nil {
		p.err = fmt.Errorf("line %d: expected %s", p.tokens.Line(), expected)
	}
}
