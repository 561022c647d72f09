import Coordinator
import RPCFraming
import StateMachines

/// The ID of a shard's call to a peer or to the local store. The answer carries it back, and it tells the shard which
/// request the call belongs to, and which replica was called.
///
///     bits 63–32   generation of the slot
///     bits 31–29   table: gets, puts, puts forwarded to peers, requests served for peers, or confirmations
///     bits 28–23   position of the replica
///     bits 22–0    slot in the table
///
/// If the request is over when the answer arrives, the generation no longer matches, and the answer is ignored.
@usableFromInline package struct CallID: Hashable, Sendable {
    /// The ID as one integer.
    @usableFromInline package let rawValue: UInt64

    /// Creates an ID from its integer.
    @inlinable
    package init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// The maximum capacity of a table.
    static let slotLimit = 1 << 23

    enum Table: UInt64 {
        case gets = 0
        case puts = 1
        case forwards = 2
        case served = 3
        case confirmations = 4
    }

    /// The ID of calls whose outcome is ignored. It matches no slot, because generations begin at 1.
    package static let ignored = CallID(rawValue: 0)

    /// The ID of a stopping node's last response (``RequestShard/farewell(at:)``). It matches no slot either.
    package static let farewell: CallID = CallID(rawValue: FrameHeader.farewellID)

    /// Returns another ID that matches no slot, for a driver that wants to recognize the answer to an ignored call.
    package static func ignored(number: UInt32) -> CallID { CallID(rawValue: UInt64(number)) }

    init(_ table: Table, _ slot: SlotID, position: Int = 0) {
        rawValue =
            UInt64(slot.generation) << 32 | table.rawValue << 29 | UInt64(position) << 23 | UInt64(slot.index)
    }

    /// Whether a client waits for this very node's answer. Of the replicas of a write, any may answer first.
    package var holdsUpClient: Bool { table == .gets || table == .forwards || table == .confirmations }
    /// What the call has asked of another node.
    var question: PeerResponse.Question {
        switch table {
        case .gets, .confirmations: .read
        case .puts: .write
        case .forwards: .forward
        case .served, nil: .none
        }
    }

    var table: Table? { Table(rawValue: (rawValue >> 29) & 7) }
    var position: Int { Int((rawValue >> 23) & 63) }

    var slot: SlotID {
        SlotID(index: UInt32(rawValue & 0x7f_ffff), generation: UInt32(rawValue >> 32))
    }
}
