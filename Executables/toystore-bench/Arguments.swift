import ArgumentParser
import ClusterLoadGenerator
import Coordinator
import NodeRuntime
import StateMachines
import Storage

/// A duration: `10s`, `500ms`, `2m`, or 0.
struct TimeArgument: Equatable, CustomStringConvertible {
    let duration: Duration

    init(_ duration: Duration) {
        self.duration = duration
    }

    init(text: String) throws {
        if text != "0", let advice = DurationText.missingUnit(in: text) { throw ValidationError(advice) }
        guard let duration = DurationText.duration(text, standardUnit: "s"), duration <= .seconds(365 * 86_400) else {
            throw ValidationError("“\(text)” is not a time: give a whole number with ms, s, m, h or d, up to 365d.")
        }
        self.duration = duration
    }

    var description: String { DurationText.describe(duration) }
}

// These protocols and types belong to modules of this package, so nobody else can add the same conformances.
extension OperationMix: ExpressibleByArgument {}
extension OperationMix.Workload: ExpressibleByArgument {}
extension LoadPlan.Write: ExpressibleByArgument {}
extension QuorumSize: ExpressibleByArgument {}
extension ServerConfiguration.Engine: ExpressibleByArgument {}
extension Durability: ExpressibleByArgument {}
// `HOST:PORT`, or a host whose port is 7400; an IPv6 address with a port stands in brackets.
extension Endpoint: ExpressibleByArgument {}
