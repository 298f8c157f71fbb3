package page

import "time"

// A link leads to a view of the page. assets/view.js lists the keys of an address.
type link struct {
	Text    string
	Address []parameter // the template escapes each part
}

// A parameter is a part of an address.
type parameter struct{ Key, Value string }

// newPeriodLink returns a link to a period in Unix milliseconds. A margin shows what preceded the period,
// and what ended it.
func newPeriodLink(text string, from, to int64) link {
	const layout = "2006-01-02T15:04:05.000Z"

	margin := max((to-from)/10, time.Second.Milliseconds())
	return link{Text: text, Address: []parameter{
		{Key: "from", Value: time.UnixMilli(from - margin).UTC().Format(layout)},
		{Key: "to", Value: time.UnixMilli(to + margin).UTC().Format(layout)},
	}}
}

// newEventLink returns a link that opens a row. See [tableRow.id] for the rows that it can name.
func newEventLink(text string, row *tableRow) link {
	return link{Text: text}.with("event", row.id())
}

// with returns l with a further parameter.
func (l link) with(key, value string) link {
	l.Address = append(l.Address, parameter{Key: key, Value: value})
	return l
}
