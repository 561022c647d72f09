import StateMachines

/// A request that waits for its reply.
enum Flight {
    /// The probe of a period.
    struct Probe {
        let target: NodeID
        /// The number of helpers that were asked, and of those that sent a negative acknowledgement.
        var helpers = 0
        var nacks = 0
        var isAcknowledged = false
        /// Whether the target has replied over the reliable channel.
        var hasAnsweredCall = false
    }

    /// A ping sent on behalf of another member.
    struct Relay {
        let target: NodeID
        let requester: NodeID
        let requesterAddress: GossipAddress
        let requesterSequence: UInt64
        var isNacked = false
    }

    case probe(Probe)
    /// A rare probe of an unreachable member.
    case reconnection(NodeID)
    case relay(Relay)
}

/// The requests that wait for a reply, up to a limit. Their sequence numbers differ from one start of the process to
/// the next, so a late reply to an earlier start matches nothing.
struct FlightTable {
    /// The slots that relays leave free for this member's own requests: one probe, and the reconnection probes of some
    /// periods.
    private static let ownSlots = 8

    private var slots: SlotTable<Flight>
    private var names: [SlotID] = []
    private let salt: UInt64
    private let relayLimit: Int

    init(relayLimit: Int, salt: UInt64) {
        self.relayLimit = relayLimit
        self.salt = salt
        slots = SlotTable(capacity: relayLimit + Self.ownSlots)
    }

    var capacity: Int { slots.capacity }
    var hasRoomForRelay: Bool { slots.count < relayLimit }
    /// The indices of the slots in use, in order.
    var indices: [Int] { slots.ids.map { Int($0.index) } }

    mutating func insert(_ flight: Flight) -> SlotID? {
        guard let id = slots.insert(flight) else { return nil }
        if Int(id.index) == names.count {
            names.append(id)
        } else {
            names[Int(id.index)] = id
        }
        return id
    }

    subscript(id: SlotID) -> Flight? {
        get { slots[id] }
        set { slots[id] = newValue }
    }

    mutating func removeAll() {
        for id in slots.ids {
            slots.remove(id)
        }
    }

    /// Returns the ID of the flight that occupies this slot now, if there is one.
    func id(at index: Int) -> SlotID? {
        guard index < names.count, slots.contains(names[index]) else { return nil }
        return names[index]
    }

    func sequence(of id: SlotID) -> UInt64 { id.rawValue ^ salt }
    func id(of sequence: UInt64) -> SlotID { SlotID(rawValue: sequence ^ salt) }
}
