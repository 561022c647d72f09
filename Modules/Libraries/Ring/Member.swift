import PlantedBugs
import StateMachines

/// The record of a member: two registers with different writers.
///
/// The member's *own fields* are all but the directive. Only the member writes them, and the greatest version wins. The
/// *directive* belongs to the operators, and has epochs of its own. So a member that returns with an old state cannot
/// undo a directive, and a peer that repeats an old record cannot undo the member's own changes.
public struct Member: Hashable, Sendable, Identifiable {
    /// The node's ID, generated with its data directory.
    public let id: NodeID
    /// The version of the own fields, from 1 to ``versionLimit``. ``amend(_:)`` increases it.
    public private(set) var version: UInt64
    /// The boot ID: a random number that the node draws at each start. Otherwise two nodes on copies of one disk could
    /// publish identical records with the same version.
    public let bootID: UInt64
    /// The boot IDs of all starts that have published this version, in ascending order and including ``bootID``; the
    /// least ``bootIDLimit`` if there are more. Normally there is one. There are more if a start failed before any peer
    /// received its record. A boot ID that the node does not remember means that its disk was rolled back, or that the
    /// node runs twice.
    public internal(set) var bootIDs: [UInt64]
    /// The state that the member reports. Never `removed`, which only an operator can set.
    public var state: MemberState
    /// The name for display, at most 64 bytes of UTF-8. It does not identify the member.
    public var name: String
    /// The host name or address at which others reach the member, at most 255 bytes.
    public var host: String
    /// The port for peers, clients and gossip.
    public var port: UInt16
    /// The port of the HTTP API; 0 if it is off.
    public var httpPort: UInt16
    /// The port of the Redis API; 0 if it is off.
    public var respPort: UInt16
    /// The member's own failure domain, such as a rack or a zone, at most 64 bytes. Placement puts the owners of a
    /// partition into different zones (``effectiveZone``).
    public var zone: String
    /// The member's share of the data relative to the others', within ``weightLimits``.
    public var weight: UInt32
    /// The release that the member runs, at most 64 bytes. Build metadata after a `+` announces what the member can do
    /// beyond that release.
    public var softwareVersion: String
    /// The partitions of which the member has a complete copy.
    public var holdings: PartitionSet
    /// The operators' directive.
    public internal(set) var directive: Directive
    /// The generation in which the member has joined (``Membership/enroll(_:)``). It never changes.
    public internal(set) var generation: UInt16 = 0
    /// Whether the member's departure does not take effect yet (``MembershipConflict``). It is neither stored nor sent:
    /// each ``Membership`` derives it from all of its records.
    public internal(set) var isHeldBack = false

    /// The address at which other nodes reach the member.
    public var endpoint: Endpoint { Endpoint(host: host, port: Int(port)) }

    /// The possible weights.
    public static let weightLimits: ClosedRange<UInt32> = 1...10_000
    /// The weight of a member that is not configured with another.
    public static let standardWeight: UInt32 = 100
    /// The maximum size of a name, a zone or a software version in bytes.
    public static let nameByteLimit = 64
    /// The maximum size of a host in bytes.
    public static let hostByteLimit = 255
    /// The maximum number of ``bootIDs`` that are kept.
    public static let bootIDLimit = 8
    /// The greatest version, 2^48 − 1, so that the measure of a whole membership fits into 64 bits.
    public static let versionLimit: UInt64 = (1 << 48) - 1

    /// The ``softwareVersion`` of a node that runs this build.
    package static let ownSoftwareVersion = Capabilities.own.announcement(by: Release.version)

    /// Creates a member's first record. Use ``check()`` if texts or weights come from outside.
    public init(
        id: NodeID, name: String, host: String, port: UInt16, httpPort: UInt16 = 0, respPort: UInt16 = 0,
        zone: String = "", weight: UInt32 = Self.standardWeight, state: MemberState = .joining, holdings: PartitionSet,
        softwareVersion: String = Release.version, version: UInt64 = 1, bootID: UInt64 = 0,
        directive: Directive = .initial
    ) {
        self.id = id
        self.version = version
        self.bootID = bootID
        bootIDs = [bootID]
        self.state = state
        self.name = name
        self.host = host
        self.port = port
        self.httpPort = httpPort
        self.respPort = respPort
        self.zone = zone
        self.weight = weight
        self.softwareVersion = softwareVersion
        self.holdings = holdings
        self.directive = directive
    }

    /// The effective state: the operators' directive overrides the member's own state.
    public var effectiveState: MemberState {
        switch directive.kind {
        case .remove: isHeldBack ? .leaving : .removed
        case .leave where isHeldBack: stateIfStaying
        case .leave: state.isPlaced || state == .waiting ? .leaving : state
        case .none: stateIfStaying
        }
    }

    /// The effective state without a departure.
    var stateIfStaying: MemberState {
        if PlantedBug.cancellationRevivesMember.isPlanted, state == .left { return .up }
        return state == .waiting && directive.isAdmitted ? .joining : state
    }

    /// The effective weight: the operators' directive overrides the member's own weight. Limited to ``weightLimits``.
    public var effectiveWeight: UInt32 {
        min(max(directive.weight ?? weight, Self.weightLimits.lowerBound), Self.weightLimits.upperBound)
    }

    /// The effective zone: the operators' directive overrides the member's own zone.
    public var effectiveZone: String { directive.zone ?? zone }

    /// Changes the member's own fields and increases the version. Only the member itself may do this: otherwise there
    /// would be different records with the same version.
    public mutating func amend(_ change: (inout Member) -> Void) {
        let (version, directive) = (version, directive)
        change(&self)
        self.version = min(version + 1, Self.versionLimit)
        self.directive = directive
        bootIDs = [bootID]
    }

    /// Changes the member's own fields at a new start of the node. Increases the version if the last one was published.
    mutating func restart(bootID: UInt64, wasPublished: Bool, _ change: (inout Member) -> Void) {
        var next = Member(
            id: id, name: name, host: host, port: port, httpPort: httpPort, respPort: respPort, zone: zone,
            weight: weight, state: state, holdings: holdings, softwareVersion: softwareVersion, version: version,
            bootID: bootID, directive: directive)
        let before = self
        change(&next)
        self = next
        version = wasPublished ? min(before.version + 1, Self.versionLimit) : before.version
        directive = before.directive
        generation = before.generation
        bootIDs = wasPublished ? [bootID] : Self.least(before.bootIDs + [bootID])
    }

    /// Returns the ``bootIDLimit`` least of some boot IDs, in ascending order.
    static func least(_ bootIDs: [UInt64]) -> [UInt64] {
        var result: [UInt64] = []
        for bootID in bootIDs.sorted() where bootID != result.last && result.count < bootIDLimit {
            result.append(bootID)
        }
        return result
    }

    /// Throws if the encoding cannot carry the record: a text or a number exceeds its limit, or the state is not one
    /// that a member can report.
    public func check() throws(DecodingFailure) {
        guard (1...Self.versionLimit).contains(version) else { throw .invalid("a member's version") }
        guard state != .removed else { throw .invalid("a member's own state") }
        guard Self.weightLimits.contains(weight) else { throw .invalid("a member's weight") }
        for (text, field, limit) in [
            (name, "a member's name", Self.nameByteLimit), (zone, "a member's zone", Self.nameByteLimit),
            (softwareVersion, "a member's software version", Self.nameByteLimit),
            (host, "a member's host", Self.hostByteLimit),
        ] {
            guard text.utf8.count <= limit else { throw .tooLarge(field, limit: limit) }
        }
    }
}
