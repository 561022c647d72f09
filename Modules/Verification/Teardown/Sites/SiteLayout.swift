import Coordinator
import Histories

/// The sites of a run. The hosts are dealt out to them in turn, and each site has three replicas of a key.
///
/// The checkers of `Histories` count replicas of the whole ring, of which a local quorum is not a majority. So the
/// clients record it as R or W of one, ``localize(_:)`` sends the real one, and ``SiteChecker`` adds its own promises.
package struct SiteLayout: Equatable, Sendable {
    /// The possible numbers of sites.
    package static let counts: ClosedRange<Int> = 2...3
    package static let replicasOfSite: Int = 3
    /// The classes of faults that neither change the members nor lose data.
    package static let faults: Set<FaultKind> = [
        .kill, .killAll, .stop, .pause, .partition, .blockedDatagrams, .resets, .loss, .duplication, .delay, .clock,
    ]
    /// The time of a packet from one site to another, in nanoseconds.
    static let latency: Int64 = 40_000_000
    /// The shortest cut in nanoseconds, which is long enough to be detected.
    private static let shortestCut: Int64 = 10_000_000_000

    package let count: Int

    /// Creates a layout, or returns `nil` if the number is not one of ``counts``.
    package init?(count: Int) {
        guard Self.counts.contains(count) else { return nil }
        self.count = count
    }

    package var replicas: Int { count * Self.replicasOfSite }

    func site(of host: Int) -> Int { host % count }

    func zone(of host: Int) -> String { "site-\(site(of: host) + 1)" }

    /// Makes the clients use local quorums. Those of sessions keep the usual majority, on keys of their own.
    func adjust(_ load: inout WorkloadOptions) {
        (load.read, load.write, load.strictRead, load.strictWrite) = (.one, .one, .one, .one)
    }

    /// Turns every other partition of a run with this length into a cut between one site and the others.
    func adjusted(_ fault: PlannedFault, hosts: Int, length: Int64) -> PlannedFault {
        guard fault.kind == .partition, fault.number.isMultiple(of: 2) else { return fault }
        var cut: PlannedFault = fault
        cut.hosts = (0..<hosts).filter { site(of: $0) == site(of: fault.number / 2) }
        (cut.parameter, cut.duration) = (0, min(max(fault.duration, Self.shortestCut), length - fault.begin))
        return cut
    }

    /// Returns the request to send for one that a client has recorded.
    func localize(_ request: KeyRequest) -> KeyRequest {
        switch request {
        case .get(var get):
            localize(&get.options)
            return .get(get)
        case .put(var put):
            localize(&put.options)
            return .put(put)
        case .atomic:
            return request
        }
    }

    /// Sloppy requests leave the quorum to the node's default if they can, and the others name it.
    private func localize(_ options: inout RequestOptions) {
        let isNamed: Bool =
            !options.sloppy || options.primaryRead != nil || options.primaryWrite != nil || options.durableWrite != nil
        if options.read == .one { options.read = isNamed ? .local : nil }
        if options.write == .one { options.write = isNamed ? .local : nil }
    }
}
