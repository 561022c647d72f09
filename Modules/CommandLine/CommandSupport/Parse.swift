import ArgumentParser
import ClusterMessages
import Coordinator
import StateMachines

/// Parses the values of options.
package enum Parse {
    /// Parses a number of replicas.
    package static func quorum(_ text: String) throws -> QuorumSize {
        guard QuorumSize(text) != .local else {
            throw ValidationError("only --r and --w can be local. This option then counts the owners of the zone.")
        }
        guard let size = QuorumSize(text) else {
            throw ValidationError("“\(text)” is not a number of replicas: give 1 to 16, one, quorum or all.")
        }
        return size
    }

    /// Parses R or W.
    package static func level(_ text: String) throws -> QuorumSize {
        guard let level = QuorumSize(text) else {
            throw ValidationError("“\(text)” is not a number of replicas: give 1 to 16, one, quorum, local or all.")
        }
        return level
    }

    /// Parses a member and its new weight.
    package static func weight(_ text: String) throws -> RequestedChange {
        let parts = text.split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let weight = Int(parts[1]) else {
            throw ValidationError("“\(text)” is not a member and its weight: give them as n1=200.")
        }
        return .weight(weight, of: String(parts[0]))
    }

    /// Parses a member and its new zone, which may be empty.
    package static func zone(_ text: String) throws -> RequestedChange {
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, !parts[0].isEmpty else {
            throw ValidationError("“\(text)” is not a member and its zone: give them as n2=b.")
        }
        return .zone(parts[1], of: parts[0])
    }

    /// Parses a member and the one that takes its place.
    package static func replacement(_ text: String) throws -> RequestedChange {
        let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
        guard parts.count == 2 else {
            throw ValidationError("“\(text)” is not a member and its replacement: give them as n4=n6.")
        }
        return .replace(parts[0], with: parts[1])
    }

    /// Parses a timeout.
    static func timeout(_ text: String) throws -> Duration {
        guard let timeout = try duration(text), timeout >= .milliseconds(1), timeout <= .seconds(60) else {
            throw ValidationError("“\(text)” is not a timeout: give 1ms to 1m, with ms, s or m.")
        }
        return timeout
    }

    /// Parses the time between two measurements.
    package static func interval(_ text: String) throws -> Duration {
        guard let time = try duration(text), time >= .milliseconds(100), time <= .seconds(3600) else {
            throw ValidationError("“\(text)” is not a time between measurements: give 100ms to 1h.")
        }
        return time
    }

    /// Parses a time to live.
    package static func timeToLive(_ text: String) throws -> Duration {
        guard let time = try duration(text), time >= .milliseconds(1) else {
            throw ValidationError("“\(text)” is not a time to live: give a whole number with ms, s, m, h or d.")
        }
        return time
    }

    /// Parses the time for which a token is valid.
    package static func lifetime(_ text: String) throws -> Duration {
        guard let time = try duration(text), time >= .seconds(1), time <= .seconds(100 * 365 * 86_400) else {
            throw ValidationError("“\(text)” is not a lifetime: give 1s to 36500d, with s, m, h or d.")
        }
        return time
    }

    /// Parses the limit of a wait.
    package static func waitingTime(_ text: String) throws -> Duration {
        guard let time = try duration(text) else {
            throw ValidationError("“\(text)” is not a time to wait: give a whole number with ms, s, m, h or d.")
        }
        return time
    }

    private static func duration(_ text: String) throws -> Duration? {
        if let advice = DurationText.missingUnit(in: text) { throw ValidationError(advice) }
        return DurationText.duration(text)
    }
}
