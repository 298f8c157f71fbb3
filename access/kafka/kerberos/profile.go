package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	krb5config "github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file reads krb5.conf. The parser of gokrb5 is not used, because it ignores includes, keeps
// only the last [realms] section, and rejects valid values of settings that a login does not need.

// FileProperty is the Java system property that names krb5.conf.
const FileProperty = "java.security.krb5.conf"

// maxProfileFiles limits the number of included files, which also ends a cycle of includes.
const maxProfileFiles = 200

const profileHint = "name the Kerberos configuration with KAFKA_OPTS=-D" + FileProperty +
	"=FILE or KRB5_CONFIG=FILE"

// A profile is the content of krb5.conf and the files that it includes.
type profile struct {
	relations []relation // in the order in which they were read
	fileCount int
}

// A relation is one "name = value" line.
type relation struct {
	section string
	block   string // the enclosing "NAME = {" blocks, joined with "/"
	name    string
	value   string
}

// readProfile reads the file that the JVM names, or else the files that kinit would read.
func readProfile(jvm config.JVM) (*profile, error) {
	names := filepath.SplitList(cmp.Or(jvm.Getenv("KRB5_CONFIG"), "/etc/krb5.conf"))
	if name := jvm.Properties[FileProperty]; name != "" {
		names = []string{name}
	}

	p := &profile{}
	for i, name := range names {
		countBefore := p.fileCount
		err := p.addFile(jvm, jvm.Path(name))

		// One file of a list is enough, but every included file must exist.
		isMissing := errors.Is(err, fs.ErrNotExist) && p.fileCount == countBefore
		hasAlternative := countBefore > 0 || i < len(names)-1
		if err != nil && !(isMissing && hasAlternative) {
			return nil, fileError("the Kerberos configuration", profileHint, err)
		}
	}
	return p, nil
}

// addFile adds the relations in a file and in its includes. It skips lines of any other form.
func (p *profile) addFile(jvm config.JVM, path string) error {
	if p.fileCount == maxProfileFiles {
		return fmt.Errorf("%s: more than %d files are included, possibly in a cycle", path, maxProfileFiles)
	}
	content, err := jvm.ReadFile(path)
	if err != nil {
		return err
	}
	p.fileCount++

	var section string
	var blocks []string
	var previousName string
	for line := range strings.Lines(string(content)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == ';' {
			continue
		}
		firstWord := strings.Fields(line)[0]
		argument := strings.TrimSpace(line[len(firstWord):])
		name, value, _ := strings.Cut(line, "=")
		name = strings.TrimRight(name, " \t*")
		value = strings.TrimSpace(value)

		switch {
		case firstWord == "include":
			err = p.addFile(jvm, jvm.Path(argument))
		case firstWord == "includedir":
			err = p.addDirectory(jvm, jvm.Path(argument))
		case line[0] == '[':
			section, _, _ = strings.Cut(line[1:], "]")
			blocks = nil
		case line[0] == '{': // the brace can be on the line after "NAME ="
			blocks = append(blocks, previousName)
		case line[0] == '}' && len(blocks) > 0:
			blocks = blocks[:len(blocks)-1]
		case strings.HasPrefix(value, "{"):
			blocks = append(blocks, name)
		case value != "":
			p.relations = append(p.relations, relation{
				section: section,
				block:   strings.Join(blocks, "/"),
				name:    name,
				value:   strings.Trim(value, `"`),
			})
		}
		if err != nil {
			return err
		}
		previousName = name
	}
	return nil
}

// includedName matches the files that includedir reads, which excludes backups such as a.rpmsave.
var includedName = text.LazyRegexp(`^([\w-]+|[^.].*\.conf)$`)

func (p *profile) addDirectory(jvm config.JVM, dir string) error {
	entries, err := jvm.ReadDir(dir)
	if err != nil {
		return err
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	for _, entry := range entries {
		if entry.IsDir() || !includedName().MatchString(entry.Name()) {
			continue
		}
		if err := p.addFile(jvm, filepath.Join(dir, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}

// setting returns a value in [libdefaults], or "". As in MIT Kerberos, the first occurrence applies.
func (p *profile) setting(name string) string {
	for _, r := range p.relations {
		if r.section == "libdefaults" && r.block == "" && r.name == name {
			return r.value
		}
	}
	return ""
}

// clientConfig returns the settings that a login needs, in the form that gokrb5 takes.
func (p *profile) clientConfig() (*krb5config.Config, error) {
	conf := krb5config.New()
	defaults := &conf.LibDefaults
	defaults.DefaultRealm = p.setting("default_realm")

	lookup := strings.ToLower(cmp.Or(p.setting("dns_lookup_kdc"), p.setting("dns_fallback"), "true"))
	defaults.DNSLookupKDC = slices.Contains([]string{"true", "t", "yes", "y", "on", "1"}, lookup)
	if limit, err := strconv.Atoi(p.setting("udp_preference_limit")); err == nil {
		defaults.UDPPreferenceLimit = limit
	}
	if seconds, err := strconv.Atoi(p.setting("clockskew")); err == nil {
		defaults.Clockskew = time.Duration(seconds) * time.Second
	}

	permitted := cmp.Or(p.setting("permitted_enctypes"), "DEFAULT")
	defaults.DefaultTktEnctypeIDs = parseEncryptionTypes(cmp.Or(p.setting("default_tkt_enctypes"), permitted))
	defaults.DefaultTGSEnctypeIDs = parseEncryptionTypes(cmp.Or(p.setting("default_tgs_enctypes"), permitted))
	if len(defaults.DefaultTktEnctypeIDs) == 0 || len(defaults.DefaultTGSEnctypeIDs) == 0 {
		return nil, fault.New(fault.Usage, encryptionHint, "krb5.conf does not permit any AES encryption type")
	}

	conf.Realms = p.realms()
	conf.DomainRealm = p.domainRealms()
	return conf, nil
}

// realms returns the realms that list a KDC. Several files can contribute to one realm.
func (p *profile) realms() []krb5config.Realm {
	addresses := map[string][]string{}
	for _, r := range p.relations {
		if r.section != "realms" || r.name != "kdc" {
			continue
		}
		address, _, _ := strings.Cut(r.value, " ")
		if _, _, err := net.SplitHostPort(address); err != nil {
			address = net.JoinHostPort(strings.Trim(address, "[]"), "88")
		}
		addresses[r.block] = append(addresses[r.block], address)
	}

	var realms []krb5config.Realm
	for name, kdcs := range addresses {
		realms = append(realms, krb5config.Realm{Realm: name, KDC: kdcs})
	}
	return realms
}

// hasOnlyProxies reports whether realm lists KDCs, and each is the URL of a proxy (MS-KKDCP).
func (p *profile) hasOnlyProxies(realm string) bool {
	hasProxy := false
	for _, r := range p.relations {
		if r.section != "realms" || r.block != realm || r.name != "kdc" {
			continue
		}
		if !strings.HasPrefix(r.value, "https://") {
			return false
		}
		hasProxy = true
	}
	return hasProxy
}

// domainRealms maps host names, and domains with a leading dot, to realms.
func (p *profile) domainRealms() map[string]string {
	realms := map[string]string{}
	var hosts []string
	for _, r := range p.relations {
		if r.section != "domain_realm" {
			continue
		}
		name := strings.ToLower(r.name)
		realms[name] = cmp.Or(realms[name], r.value)
		if !strings.HasPrefix(name, ".") {
			hosts = append(hosts, name)
		}
	}

	// A name without a leading dot also covers the hosts below it.
	for _, host := range hosts {
		realms["."+host] = cmp.Or(realms["."+host], realms[host])
	}
	return realms
}

// aesTypes are the supported encryption types, in the order of MIT Kerberos.
var aesTypes = []int32{
	etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA1_96,
	etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES128_CTS_HMAC_SHA256_128,
}

// parseEncryptionTypes returns the supported types in a list such as "DEFAULT, -aes128-cts".
func parseEncryptionTypes(list string) []int32 {
	var selected []int32
	for word := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(list, ",", " "))) {
		name := strings.TrimLeft(word, "+-")
		for _, id := range aesTypes {
			if name != "default" && name != "aes" && etypeID.ETypesByName[name] != id {
				continue
			}
			if word[0] == '-' {
				selected = slices.DeleteFunc(selected, func(other int32) bool { return other == id })
			} else if !slices.Contains(selected, id) {
				selected = append(selected, id)
			}
		}
	}
	return selected
}
