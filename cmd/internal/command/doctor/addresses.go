package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate"
)

type advertiser struct {
	id      int32
	address string
	err     error // why it could not be asked there
}

func (c *cluster) advertisedAt(a *advertiser) finding.Place {
	if n := c.withID(a.id); n != nil {
		return n.Place("advertised.listeners", "listeners")
	}
	return finding.Place{File: remote.Scheme + a.address}
}

// reach connects to the brokers at the addresses that they advertise, as clients and other brokers do, and says who does not answer at all.
func (c *cluster) reach(state *image.Image) (silent map[int32]bool) {
	silent = map[int32]bool{}
	for _, n := range c.nodes {
		silent[n.NodeID] = !n.up
	}
	by, asked, direct := c.anyBroker()
	if asked == nil {
		return silent
	}
	defer direct.Close() //nolint:errcheck // it was only asked
	cluster, err := asked.DescribeCluster(context.Background(), asked.Servers()[0])
	if err != nil {
		c.skip("advertised broker addresses", err)
		return silent
	}
	var brokers []*advertiser
	at := map[string]*advertiser{}
	var group sync.WaitGroup
	for _, broker := range cluster.Brokers {
		a := &advertiser{id: broker.NodeID, address: remote.Server(broker.Host, broker.Port)}
		if other := at[a.address]; other != nil {
			c.sameAddress(other, a)
		} else if n := c.withID(a.id); n == nil || n.ready { // what is wrong with others is a finding already
			at[a.address], brokers = a, append(brokers, a)
			group.Go(func() { _, a.err = direct.Versions(context.Background(), a.address) })
		}
	}
	group.Wait()
	var refusing []*advertiser
	for _, a := range brokers {
		switch {
		case a.err == nil:
		case remote.IsLate(a.err), remote.IsLocal(a.err):
			c.skip(fmt.Sprintf("the advertised address of broker %d", a.id), a.err)
		case remote.RefusesLogin(a.err):
			refusing = append(refusing, a)
		case len(c.nodes) == 0 && c.hears(a.id): // this is another machine, and the way to the cluster may be a port-forward
			//nolint:errorlint // The error's hint does not apply here.
			err := fmt.Errorf("%v. The broker is running. This is expected if you connect through a port-forward; "+
				"otherwise, clients on this machine cannot reach the broker", a.err)
			c.skip(fmt.Sprintf("the advertised address of broker %d", a.id), err)
		case c.withID(a.id) == nil && !remote.IsUnknownHost(a.err):
			silent[a.id] = true
			f := brokerDown.At(c.advertisedAt(a), "broker %d is unreachable", a.id).WithEvidence(a.err.Error())
			f.Severity = finding.Error
			f.Fix = fmt.Sprintf("Start broker %d. If it is already running, check its advertised.listeners and any firewall.", a.id)
			c.add(f)
		default:
			f := advertised.At(c.advertisedAt(a), "the advertised address of broker %d is unreachable from this machine", a.id)
			f.Fix = fmt.Sprintf("Correct advertised.listeners on broker %d, or fix name resolution on this machine.", a.id)
			c.add(f.WithEvidence(a.err.Error()))
		}
	}
	if len(refusing) > 0 {
		c.refused(by, refusing, state)
	}
	return silent
}

func (c *cluster) hears(id int32) bool {
	w := c.leads()
	time.Sleep(patience)
	status, err := quorum.Describe(context.Background(), w.conn, w.conn.Servers()...)
	return err == nil && !status.Silent(id)
}

// sameAddress reports two brokers at one address. validate finds that in the configurations.
func (c *cluster) sameAddress(a, b *advertiser) {
	if n := c.withID(a.id); n != nil && n.IsSet("advertised.listeners") { // the others advertise where they listen
		a, b = b, a
	}
	f := validate.AdvertisedCollision.Finding(c.advertisedAt(b), "brokers %d and %d both advertise %s", a.id, b.id, b.address)
	f.Fix = fmt.Sprintf("Correct advertised.listeners on broker %d and restart the broker.", b.id)
	c.add(f)
}

// refused reports brokers that refuse the login of another one, or that of a person. Where the configurations of both are here, they say who is to
// blame; otherwise it is the one that is alone.
func (c *cluster) refused(by *node, refusing []*advertiser, state *image.Image) {
	if known := c.refusedLogins(state); len(known) > 0 {
		c.add(known...)
		return
	}
	var ids []int32
	for _, a := range refusing {
		ids = append(ids, a.id)
	}
	first := refusing[0]
	var f finding.Finding
	switch {
	case by == nil:
		f = forecast.BrokerLoginRefused.At(c.advertisedAt(first), "authentication failed on %s with credentials that another broker accepts",
			text.Nodes("broker", ids))
		f.Fix = "Configure the same users on all brokers, then restart the brokers that you changed."
	case len(ids) > 1:
		f = forecast.BrokerLoginRefused.At(by.Place("inter.broker.listener.name"), "%s cannot authenticate to %s", by.Title(), text.Nodes("broker", ids))
		f.Fix = fmt.Sprintf("Correct the username and password in sasl.jaas.config on %s and restart the node.", by.Title())
	default:
		f = forecast.BrokerLoginRefused.At(c.advertisedAt(first), "%s cannot authenticate to broker %d", by.Title(), first.id)
		f.Fix = fmt.Sprintf("Set the same users and passwords in sasl.jaas.config on %s and broker %d, then restart broker %[2]d.",
			by.Title(), first.id)
	}
	c.add(f.WithEvidence(first.err.Error()))
}

// anyBroker returns a connection to a broker, and one that knows no other way to brokers than the addresses that they advertise; nil when none runs here
// or is at an address that was given. by is the node with whose configuration they connect.
func (c *cluster) anyBroker() (by *node, asked, direct *remote.Cluster) {
	for _, n := range c.nodes {
		if !n.ready || !n.IsBroker() {
			continue
		}
		l := n.listeners[0]
		asked, err := c.app.Connect(l.Options)
		l.Resolve = nil // others do not know the way that is open on this machine alone
		direct, err2 := c.app.Connect(l.Options)
		if err = errors.Join(err, err2); err == nil {
			return n, asked, direct
		}
	}
	for _, w := range c.ways {
		if w.conn == nil || len(w.nodes) > 0 {
			continue
		}
		if broker, err := w.conn.IsBroker(context.Background(), w.Servers[0]); err == nil && broker {
			return nil, w.conn, w.conn
		}
	}
	return nil, nil, nil
}

// certificates records whether there were any certificates to check.
func (c *cluster) certificates() {
	if slices.ContainsFunc(c.nodes, func(n *node) bool {
		return slices.ContainsFunc(n.Listeners, func(l config.Endpoint) bool { return strings.HasSuffix(l.Protocol, "SSL") })
	}) {
		c.checked("certificates")
	}
}
