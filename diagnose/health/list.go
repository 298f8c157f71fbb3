package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/conditions"
	"github.com/kraftctl/kraftctl/diagnose/health/connections"
	"github.com/kraftctl/kraftctl/diagnose/health/controllers"
	"github.com/kraftctl/kraftctl/diagnose/health/coordinators"
	"github.com/kraftctl/kraftctl/diagnose/health/disks"
	"github.com/kraftctl/kraftctl/diagnose/health/history"
	"github.com/kraftctl/kraftctl/diagnose/health/nodes"
	"github.com/kraftctl/kraftctl/diagnose/health/pods"
	"github.com/kraftctl/kraftctl/diagnose/health/serverlogs"
	"github.com/kraftctl/kraftctl/diagnose/health/settings"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/diagnose/start/configuration"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
)

// checks lists the checks of this package. They are independent, so their order has no effect.
var checks = check.List{
	connections.MutualTrustCheck,
	connections.BrokerPermissionsCheck,
	connections.AdvertisedAddressesCheck,
	connections.HostsResolveCheck,
	connections.RegisteredEndpointsCheck,
	nodes.BrokersCheck,
	controllers.ControllersRespondCheck,
	controllers.ControllersHaveVotersCheck,
	controllers.QuorumHealthCheck,
	controllers.LeaderMetadataCheck,
	disks.DisksAreWritableCheck,
	nodes.DownNodesCheck,
	disks.DroppedDirectoriesCheck,
	disks.FailedDirectoriesCheck,
	nodes.DuplicateProcessesCheck,
	controllers.ControllersRegisteredCheck,
	history.AbandonedReplicasCheck,
	history.SharedHistoryCheck,
	history.FailedElectionsCheck,
	coordinators.InternalTopicsCheck,
	history.InterruptionsCheck,
	controllers.MajoritySurvivesCheck,
	pods.PodStatesCheck,
	nodes.ReadinessCheck,
	connections.OwnBrokerListenerCheck,
	disks.ReplicaInventoryCheck,
	disks.OfflineReplicasCheck,
	settings.ReportedSettingsCheck,
	settings.RunningConfigCheck,
	settings.RemoteMinISRCheck,
	settings.RunningDynamicConfigsCheck,
	configuration.KeptTopicConfigsCheck,
	disks.ReportedLogDirsCheck,
	connections.ServedCertificatesCheck,
	serverlogs.ServerLogCheck,
	serverlogs.UnattributedLogsCheck,
	pods.StrimziCheck,
	coordinators.TransactionsCheck,
	partitions.UncleanElectionsCheck,
	settings.LintCheck,
}

// guards protect the operator who follows the findings. A later precondition is printed before an earlier one.
var guards = check.List{
	start.LockedReplicasGuard,
	metadatalog.ReplacedDisksGuard(nodes.NodeRunsTwice, quorum.TwoLeaders),
	repairsGuard,
	unseenNodesGuard,
	start.WaitingBrokersGuard,
}

// Checks returns the checks of what is wrong now. They follow the simulated start of the
// nodes that are not ready, which often shows why.
func Checks() check.Suite {
	return check.Suite{
		Start:  start.ChecksForDiagnosis().Start,
		Health: slices.Concat(checks, conditions.Checks),
		Guards: guards,
	}
}
