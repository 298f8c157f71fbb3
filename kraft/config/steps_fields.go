package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// fieldSteps returns the checks that Kafka makes while it initializes the fields of
// KafkaConfig, in the order of the fields. The roles and groups are checked earlier.
func fieldSteps() []step {
	return []step{
		{
			releases: always,
			needs:    []string{ControllerNamesKey},
			run:      (*checker).readControllerListenerNames,
		},
		{
			releases: always,
			needs:    []string{RolesKey, ControllerNamesKey, ListenersKey, ProtocolMapKey},
			run:      (*checker).readListeners,
		},
		{
			releases: always,
			needs:    []string{earlyStartKey, derivedListeners},
			run:      (*checker).checkEarlyStartListeners,
		},
		{
			releases: release.Until(release.V4_0),
			needs:    []string{ipOverridesKey},
			run:      (*checker).checkIPOverrideLimits,
		},
		{
			releases: release.Until(release.V3_9),
			onlyIf:   inKRaftMode,
			needs:    []string{IBPKey},
			run:      (*checker).checkProtocolSupportsKRaft,
		},
		{
			releases: release.Since(release.V3_7),
			needs:    []string{RolesKey, rebalanceProtocolsKey},
			run:      (*checker).checkRebalanceProtocols,
		},
		{
			releases: release.Range{Since: release.V3_6, Until: release.V3_8},
			needs:    []string{consumerAssignorsKey},
			run:      consumerAssignors.check,
		},
		codecStep(release.Until(release.V3_8), offsetsCodecKey),
	}
}

// checkRoles sets c.Roles. Up to Kafka 4.1 a repeated role is an error; later versions
// remove duplicates when they parse the list.
func (c *checker) checkRoles() {
	roles := c.List(RolesKey)
	c.Roles = parseRoles(roles)

	// Kafka 3.3 prints the names of its role objects instead of the configured names.
	printed := strings.Join(roles, ", ")
	if c.until(release.V3_3) {
		printed = strings.NewReplacer("broker", "BrokerRole", "controller", "ControllerRole").Replace(printed)
	}
	areDistinct := len(unique(roles)) == len(roles)
	c.require(areDistinct, RolesKey,
		"Duplicate role names found in `process.roles`: ArrayBuffer("+printed+")",
		"list each role only once in process.roles")
}

func (c *checker) readControllerListenerNames() {
	c.ControllerListenerNames = c.parseControllerListenerNames()
}

// readListeners sets c.ProtocolMap and c.Listeners.
func (c *checker) readListeners() {
	if problem := c.readProtocolMap(); problem != nil {
		c.report(problem.Key, problem)
		c.failed[ProtocolMapKey] = true
		return
	}

	c.Listeners = c.parseEndpoints(ListenersKey)
	c.failed[derivedListeners] = c.failed[ListenersKey]
}

// checkEarlyStartListeners requires each early-start listener to exist. Kafka does not
// convert these names to uppercase.
func (c *checker) checkEarlyStartListeners() {
	for _, item := range c.listItems(earlyStartKey) {
		name := java.Trim(item.text)
		if name == "" || c.hasListener(name) {
			continue
		}

		c.failAt(earlyStartKey, c.valuePosAt(earlyStartKey, item.offset),
			fmt.Sprintf("early.start.listeners contains listener %s, but this is not contained in listeners or "+
				"controller.listener.names", name),
			fmt.Sprintf("add a listener named %s to listeners, or remove it from early.start.listeners; "+
				"use uppercase names", name))
		return
	}
}

// checkIPOverrideLimits requires each per-IP override to have the form host:number.
func (c *checker) checkIPOverrideLimits() {
	overrides, problem := c.parseMap(ipOverridesKey)
	if !c.requireNoProblem(ipOverridesKey, problem) {
		return
	}

	for _, override := range overrides {
		if _, ok := parseInteger(override.value, 32); !ok {
			c.report(ipOverridesKey, c.problemAt(ipOverridesKey, override.offset,
				fmt.Sprintf("For input string: %q", override.value),
				"write each entry of "+ipOverridesKey+" as host:number"))
			return
		}
	}
}

// checkProtocolSupportsKRaft rejects an inter.broker.protocol.version that predates KRaft.
func (c *checker) checkProtocolSupportsKRaft() {
	c.require(!c.isConfigured(IBPKey) || c.protocolAtLeast(release.LevelKRaft), IBPKey,
		fmt.Sprintf("A non-KRaft version %s given for %s. The minimum version is 3.0-IV1", c.value(IBPKey), IBPKey),
		"remove "+IBPKey+"; KRaft mode does not use it")
}

// protocolAtLeast reports whether inter.broker.protocol.version, or its default, is at
// least the given feature level of metadata.version.
func (c *checker) protocolAtLeast(level int16) bool {
	value, ok := c.Text(IBPKey)
	if !ok {
		return true
	}
	version, ok := c.Release.ParseMetadataVersion(value)
	return ok && version.Level >= level
}

// checkRebalanceProtocols requires the classic protocol. In Kafka 3.8 and 3.9, it also
// rejects the consumer protocol on a ZooKeeper broker.
func (c *checker) checkRebalanceProtocols() {
	protocols := c.List(rebalanceProtocolsKey)
	if !slices.Contains(protocols, "classic") {
		c.fail(rebalanceProtocolsKey,
			"Disabling the 'classic' protocol is not supported.",
			"add classic to group.coordinator.rebalance.protocols")
		return
	}

	rejectsConsumerProtocol := isZooKeeperBroker(c) && c.since(release.V3_8)
	if rejectsConsumerProtocol && slices.Contains(protocols, "consumer") {
		c.fail(rebalanceProtocolsKey,
			"The new 'consumer' rebalance protocol is only supported in KRaft cluster.",
			"remove consumer from group.coordinator.rebalance.protocols, or run in KRaft mode")
	}
}
