package selector

import (
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file finds the defaults that apply to a name whose kind the user has not stated.

// IsKnownBroker reports whether name matches the ID of a broker that is registered or has its own
// configuration.
func IsKnownBroker(img *image.Image, name string) bool {
	for id := range img.Brokers {
		if MatchName(name, strconv.Itoa(int(id))) {
			return true
		}
	}
	_, isConfigured := img.Configs[image.Resource{Type: image.BrokerConfig, Name: name}]
	return isConfigured
}

// QuotaDefaultsFor returns the types of entity, such as "user", whose default quotas can apply to name.
//
// As for [ACLsFor], a name that img does not know can be any user, client ID or IP address. The key of a
// quota has no defaults.
func QuotaDefaultsFor(img *image.Image, name string) []string {
	var types []string
	if isKnownUser(img, name) {
		types = append(types, userEntity)
	}
	for _, quota := range img.Quotas {
		for _, e := range quota.Entity {
			if !e.Default && MatchName(name, *e.Name) && !slices.Contains(types, e.Type) {
				types = append(types, e.Type)
			}
		}
	}

	keys := slices.Concat(image.ClientQuotaKeys, image.IPQuotaKeys)
	isKey := slices.ContainsFunc(keys, func(key string) bool { return MatchName(name, key) })
	if len(types) == 0 && !isKey {
		return []string{userEntity, "client-id", "ip"}
	}
	return types
}
