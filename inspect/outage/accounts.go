package outage

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// topicAccounts has the account of each topic that has had an outage.
type topicAccounts struct {
	all      []*topicAccount
	isRanked bool
	byName   map[string]*topicAccount

	// bySerial caches byName, whose lookups would take a sixth of the time for a busy log. The index is
	// [image.Topic.Serial], which the topics of different states share.
	bySerial []*topicAccount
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
		account = &topicAccount{name: topic.name, rank: int32(len(l.all))}
		l.all = append(l.all, account)
		l.byName[topic.name] = account
		l.isRanked = false
	}
	l.bySerial[topic.serial] = account
	return account
}

// rank orders the ranks by name, so that sorting the partitions of outages can compare numbers.
func (l *topicAccounts) rank() {
	if l.isRanked {
		return
	}
	slices.SortFunc(l.all, func(a, b *topicAccount) int { return strings.Compare(a.name, b.name) })
	for rank, account := range l.all {
		account.rank = int32(rank)
	}
	l.isRanked = true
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
