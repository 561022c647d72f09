import Gossip

/// A row of the paper's table: which components of Lifeguard are on.
package enum LifeguardVariant: String, CaseIterable, Sendable {
    case swim = "SWIM"
    case localHealthProbe = "LHA-Probe"
    case localHealthSuspicion = "LHA-Suspicion"
    case buddy = "Buddy"
    case lifeguard = "Lifeguard"

    /// The configuration of the paper: α = 5, β = 6, and memberlist's defaults for a local network, where 128 members
    /// do a push-pull every 90 seconds.
    ///
    /// Everything that memberlist does not have is off: confirming the verdicts of others before they are adopted,
    /// restarting timers after a pause, and probing unreachable members.
    package var configuration: GossipConfiguration {
        var configuration = GossipConfiguration.swim
        configuration.suspicionMultiplier = 5
        configuration.suspicionMaximumMultiplier = 6
        configuration.updateInterval = .milliseconds(200)
        configuration.pushPullInterval = .seconds(90)
        configuration.reconnectionPeriods = 1_000_000
        let hasProbe = self == .localHealthProbe || self == .lifeguard
        configuration.localHealth = hasProbe
        configuration.nacks = hasProbe
        configuration.suspicionConfirmations = self == .localHealthSuspicion || self == .lifeguard
        configuration.buddy = self == .buddy || self == .lifeguard
        return configuration
    }

    /// The results of the paper (Dadgar, Phillips, Currey 2017, tables IV and V): false verdicts, those at healthy
    /// members, and the medians of first detection and full dissemination in seconds.
    package var published: (falseVerdicts: Int, atHealthy: Int, detection: Double, dissemination: Double) {
        switch self {
        case .swim: (339_002, 1326, 12.44, 12.90)
        case .localHealthProbe: (229_574, 436, 12.42, 12.90)
        case .localHealthSuspicion: (10_174, 89, 12.42, 12.89)
        case .buddy: (318_935, 591, 12.45, 12.92)
        case .lifeguard: (5193, 25, 12.45, 12.91)
        }
    }
}
