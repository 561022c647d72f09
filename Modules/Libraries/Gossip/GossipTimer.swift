import StateMachines

/// A timer of the state machine, and its name in the deadline queue.
enum GossipTimer: Equatable {
    case period
    case updates
    case pushPull
    case departure
    /// The timeout of a request, by its index in the flight table.
    case flight(Int)
    /// The timeout of a suspicion, by the member's index in the member table.
    case suspicion(Int)

    private static let firstFlight = 4

    init(name: UInt32, flightCapacity: Int) {
        switch Int(name) {
        case 0: self = .period
        case 1: self = .updates
        case 2: self = .pushPull
        case 3: self = .departure
        case let name where name < Self.firstFlight + flightCapacity: self = .flight(name - Self.firstFlight)
        case let name: self = .suspicion(name - Self.firstFlight - flightCapacity)
        }
    }

    func name(flightCapacity: Int) -> UInt32 {
        switch self {
        case .period: 0
        case .updates: 1
        case .pushPull: 2
        case .departure: 3
        case .flight(let index): UInt32(Self.firstFlight + index)
        case .suspicion(let index): UInt32(Self.firstFlight + flightCapacity + index)
        }
    }
}

/// The durations of the configuration in nanoseconds, computed once.
struct GossipTiming {
    let probeInterval: Int64
    let probeTimeout: Int64
    /// When a helper sends a negative acknowledgement: after 80 % of the probe timeout (Lifeguard, section IV-A).
    let nackDelay: Int64
    let updateInterval: Int64?
    let pushPullInterval: Int64
    let tombstoneRetention: Int64
    let leaveTimeout: Int64
    let pauseTolerance: Int64?

    init(_ configuration: GossipConfiguration) {
        probeInterval = configuration.probeInterval.nanoseconds
        probeTimeout = configuration.probeTimeout.nanoseconds
        nackDelay = configuration.probeTimeout.nanoseconds / 5 * 4
        updateInterval = configuration.updateInterval?.nanoseconds
        pushPullInterval = configuration.pushPullInterval.nanoseconds
        tombstoneRetention = configuration.tombstoneRetention.nanoseconds
        leaveTimeout = configuration.leaveTimeout.nanoseconds
        pauseTolerance = configuration.pauseTolerance?.nanoseconds
    }
}
