package kerberos

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// An identity is the result of reading a keytab or a ticket cache.
type identity struct {
	client    *client.Client // has not contacted a KDC yet
	principal string         // NAME@REALM
	content   []byte         // of the file
}

// readIdentity reads the credentials. Like Krb5LoginModule, it prefers a valid ticket to the keytab.
func (l *Login) readIdentity() (*identity, error) {
	if isEnabled(l.options, "useTicketCache") {
		cached, err := l.readTicketCache()
		if err == nil || !isEnabled(l.options, "useKeyTab") {
			return cached, err
		}
	}
	return l.readKeytab()
}

// configuredPrincipal returns the principal option as NAME@REALM, or "" if it is not set.
func (l *Login) configuredPrincipal() string {
	principal := l.options["principal"]
	if principal == "" || strings.Contains(principal, "@") {
		return principal
	}
	return principal + "@" + l.profile.setting("default_realm")
}

func (l *Login) readKeytab() (*identity, error) {
	principal := l.configuredPrincipal()
	name, realm, _ := strings.Cut(principal, "@")
	if realm == "" {
		return nil, fault.New(fault.Usage, `set principal="NAME@REALM"`, "the principal or its realm is missing")
	}

	const pathHint = "set the keyTab option to the path of a keytab"
	path := cmp.Or(l.options["keyTab"], l.profile.setting("default_keytab_name"), "/etc/krb5.keytab")
	path = l.jvm.Path(trimFileType(path))
	content, err := l.readSecret(path)
	if err != nil {
		return nil, fileError("the keytab", pathHint, err)
	}
	keys := keytab.New()
	if guard(func() error { return keys.Unmarshal(content) }) != nil {
		// The library's error is omitted, because it can quote the file.
		return nil, fault.New(fault.Usage, pathHint, "%s is not a valid keytab", path)
	}

	keyTypes := keepNewestKeys(keys, principal)
	if len(keyTypes) == 0 {
		return nil, fault.New(fault.Usage, "use a principal from the output of: klist -k "+text.ShellQuote(path),
			"keytab %s has no key for %s", path, principal)
	}
	conf, err := l.profile.clientConfig()
	if err != nil {
		return nil, err
	}

	// The KDC selects the first offered type for which it has a key, but the keytab may lack that
	// key. The other types stay in the list, because the session key may need one of them.
	offered := conf.LibDefaults.DefaultTktEnctypeIDs
	withKey := sliceutil.Filter(offered, func(id int32) bool { return slices.Contains(keyTypes, id) })
	withoutKey := sliceutil.Filter(offered, func(id int32) bool { return !slices.Contains(keyTypes, id) })
	if len(withKey) == 0 {
		return nil, fault.New(fault.Usage, encryptionHint, "keytab %s has no permitted AES key for %s", path, principal)
	}
	conf.LibDefaults.DefaultTktEnctypeIDs = slices.Concat(withKey, withoutKey)

	// gokrb5 cannot use FAST, and its check whether a KDC offers FAST is known to fail with Active Directory.
	keytabClient := client.NewWithKeytab(name, realm, keys, conf, client.DisablePAFXFAST(true))
	return &identity{client: keytabClient, principal: principal, content: content}, nil
}

// keepNewestKeys removes all but the highest key version of principal, and returns the encryption
// types that remain. gokrb5 would select a key by its timestamp, which two versions can share.
func keepNewestKeys(keys *keytab.Keytab, principal string) (keyTypes []int32) {
	var newest uint32
	for _, entry := range keys.Entries {
		if entry.Principal.String() == principal {
			newest = max(newest, entry.KVNO)
		}
	}

	kept := keys.Entries[:0]
	for _, entry := range keys.Entries {
		if entry.Principal.String() == principal && entry.KVNO == newest {
			kept = append(kept, entry)
			keyTypes = append(keyTypes, entry.Key.KeyType)
		}
	}
	keys.Entries = kept
	return keyTypes
}

func (l *Login) readTicketCache() (*identity, error) {
	path, err := l.ticketCachePath()
	if err != nil {
		return nil, err
	}
	wanted := l.configuredPrincipal()
	content, err := l.readSecret(path)
	if err != nil {
		return nil, fileError("the ticket cache", kinitHint(path, wanted), err)
	}
	conf, err := l.profile.clientConfig()
	if err != nil {
		return nil, err
	}

	var cache credentials.CCache
	var cacheClient *client.Client
	err = guard(func() (err error) {
		if err := cache.Unmarshal(slices.Clip(content)); err != nil {
			return err
		}
		cacheClient, err = client.NewFromCCache(&cache, conf)
		return err
	})
	if err != nil {
		return nil, fault.New(fault.Usage, kinitHint(path, wanted), "%s has no valid ticket-granting ticket", path)
	}

	principal := cache.GetClientPrincipalName().PrincipalNameString() + "@" + cache.GetClientRealm()
	if wanted != "" && wanted != principal {
		return nil, fault.New(fault.Usage, kinitHint(path, wanted),
			"ticket cache %s belongs to %s, not to %s", path, principal, wanted)
	}
	// Without a keytab, AffirmLogin only compares the end of the ticket with the clock.
	if cacheClient.AffirmLogin() != nil {
		return nil, fault.New(fault.Usage, kinitHint(path, principal), "the Kerberos ticket in %s has expired", path)
	}
	return &identity{client: cacheClient, principal: principal, content: content}, nil
}

// cacheType matches a prefix such as KEYRING: or KCM:, but not a Windows drive.
var cacheType = text.LazyRegexp(`^[A-Z]{2,}:`)

// ticketCachePath returns the file of the ticket cache.
func (l *Login) ticketCachePath() (string, error) {
	uid := strconv.Itoa(l.jvm.UID)
	expand := strings.NewReplacer("%{uid}", uid, "%{euid}", uid, "%{TEMP}", "/tmp").Replace
	defaultPath := expand(trimFileType(l.profile.setting("default_ccache_name")))
	if defaultPath == "" || cacheType().MatchString(defaultPath) {
		defaultPath = "/tmp/krb5cc_" + uid // Java's default
	}

	name := trimFileType(cmp.Or(l.options["ticketCache"], l.jvm.Getenv("KRB5CCNAME"), defaultPath))
	if cacheType().MatchString(name) {
		hint := `set ticketCache="` + defaultPath + `", and ` + kinitHint(defaultPath, l.configuredPrincipal())
		return "", fault.New(fault.Usage, hint, "cannot read ticket cache %s, because it is not a file", name)
	}
	return l.jvm.Path(name), nil
}

func trimFileType(name string) string {
	return strings.TrimPrefix(strings.TrimPrefix(name, "FILE:"), "file:")
}

// kinitHint returns the advice to fill a ticket cache. principal is empty if it is unknown.
func kinitHint(path, principal string) string {
	return "get a ticket with: kinit -c " + text.ShellQuote("FILE:"+path) + " " +
		text.ShellQuote(cmp.Or(principal, "PRINCIPAL"))
}

// readSecret reads a keytab or a ticket cache. The owner of the settings and the user of the JVM
// can each influence the path, so both must be allowed to read the file.
func (l *Login) readSecret(path string) ([]byte, error) {
	if _, err := l.jvm.ReadFile(path); err != nil {
		return nil, err
	}
	return l.readFile(path)
}

// guard calls a function that decodes untrusted data, and turns a panic into an error.
func guard(decode func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("malformed Kerberos data")
		}
	}()
	return decode()
}
