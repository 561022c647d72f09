import NodeRequests
import StateMachines

/// The requests of one part of a node to other nodes that are in flight, each with its purpose.
///
/// It assigns the IDs for their frames. Each request that was begun ends exactly once: by its reply, with its
/// connection, or at its deadline. A reply has the frame kind of its request, so each kind can have a table of its own.
package struct PeerCalls<Purpose> {
    package typealias Call = (node: NodeID, purpose: Purpose)

    private var calls: WorkTable<Call>

    package init(capacity: Int) {
        calls = WorkTable(capacity: capacity)
    }

    var count: Int { calls.count }
    package var nextDeadline: Instant? { calls.nextAlarm }

    /// Begins a request, and returns the ID for its frame; `nil` if too many are in flight.
    package mutating func begin(_ purpose: Purpose, to node: NodeID, until deadline: Instant) -> UInt64? {
        calls.insert((node, purpose), alarm: deadline)?.rawValue
    }

    /// Ends the request that a node answers, and returns its purpose; `nil` if it has ended already, or was sent to
    /// another node.
    package mutating func answered(_ requestID: UInt64, by node: NodeID) -> Purpose? {
        let slot = SlotID(rawValue: requestID)
        return calls[slot]?.node == node ? calls.remove(slot)?.purpose : nil
    }

    /// Ends a request whose frame could not be sent, and returns it.
    package mutating func notSent(_ requestID: UInt64) -> Call? {
        calls.remove(SlotID(rawValue: requestID))
    }

    /// Ends all requests to a node because the connection to it was lost, and returns them. O(requests).
    package mutating func lost(_ node: NodeID) -> [Call] {
        calls.ids.compactMap { calls[$0]?.node == node ? calls.remove($0) : nil }
    }

    /// Ends all requests that have timed out, and returns them.
    package mutating func expire(at now: Instant) -> [Call] {
        var expired: [Call] = []
        while let slot = calls.popAlarm(at: now) {
            if let call = calls.remove(slot) { expired.append(call) }
        }
        return expired
    }
}
