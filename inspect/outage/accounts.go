package outage

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// topicAccounts has the account of each topic that has had an outage.
type topicAccounts struct {
	all    []*topicAccount
	byName map[string]*topicAccount

	// bySerial caches byName, whose lookups would take a sixth of the time for a busy log. The index is
	// [image.Topic.Serial], which the topics of different states share.
	bySerial []*topicAccount

	ranks []int32 // caches [topicAccounts.ranksByName]
}

// A topicRef identifies the account of a topic, without keeping the topic's state in memory.
type topicRef struct {
	name   string
	serial int
}

func refTo(topic *image.Topic) topicRef { return topicRef{name: topic.Name, serial: topic.Serial()} }

// of returns the account of a topic, and opens it if necessary.
func (l *topicAccounts) of(topic topicRef) *topicAccount {
	if missing := topic.serial + 1 - len(l.bySerial); missing > 0 {
		l.bySerial = append(l.bySerial, make([]*topicAccount, missing)...)
	}
	if cached := l.bySerial[topic.serial]; cached != nil && cached.name == topic.name {
		return cached
	}

	account := l.byName[topic.name]
	if account == nil {
		account = &topicAccount{name: topic.name, index: int32(len(l.all))}
		l.all = append(l.all, account)
		l.byName[topic.name] = account
	}
	l.bySerial[topic.serial] = account
	return account
}

// ranksByName returns the place of each account in the order of the names, so that sorting the partitions of
// outages can compare numbers.
func (l *topicAccounts) ranksByName() []int32 {
	if len(l.ranks) == len(l.all) {
		return l.ranks
	}
	sorted := slices.Clone(l.all)
	slices.SortFunc(sorted, func(a, b *topicAccount) int { return strings.Compare(a.name, b.name) })
	l.ranks = make([]int32, len(sorted))
	for rank, account := range sorted {
		l.ranks[account.index] = int32(rank)
	}
	return l.ranks
}

// totals returns the totals of up to limit of the affected topics, longest first, and the number of all.
func (l *topicAccounts) totals(limit int) (_ []TopicTotal, count int) {
	list := longest[*topicAccount]{limit: min(limit, len(l.all))}
	for _, account := range l.all {
		if account.partitionCount() > 0 {
			list.add(account)
		}
	}
	list.trim()
	return sliceutil.Map(list.kept, (*topicAccount).total), list.total
}
