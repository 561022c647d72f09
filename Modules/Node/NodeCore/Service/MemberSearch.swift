import Ring
import StateMachines

/// Why an operator's request makes no sense.
public struct MembershipRequestFailure: Error, Hashable, Sendable {
    /// The reason, in a sentence.
    public let reason: String
    /// Whether the request would have made sense earlier.
    public let isTooLate: Bool

    init(_ reason: String, isTooLate: Bool = false) {
        self.reason = reason
        self.isTooLate = isTooLate
    }
}

extension Membership {
    /// Whether a member with this name or ID, or whose ID begins with these digits, has left.
    func hasLeft(_ text: String) -> Bool {
        records.contains { record in
            record.effectiveState == .left
                && (record.name == text || text.utf8.count >= 4 && "\(record.id)".hasPrefix(text.lowercased()))
        }
    }

    /// Returns the member in the ring with this name or ID, or whose ID begins with these digits, at least four. If
    /// several have the name, returns the preferred one.
    func member(
        named text: String, preferring isPreferred: (Member) -> Bool
    ) throws(MembershipRequestFailure) -> Member {
        let present = records.filter { $0.effectiveState.isInRing }
        var found = present.filter { $0.name == text }
        if found.count > 1, found.count(where: isPreferred) == 1 {
            found.removeAll { !isPreferred($0) }
        }
        if found.isEmpty, text.utf8.count >= 4 {
            found = present.filter { "\($0.id)".hasPrefix(text.lowercased()) }
        }
        guard let member = found.first else {
            let names = Set(present.map(\.name)).sorted().joined(separator: ", ")
            throw MembershipRequestFailure("there is no member \(text); the members are \(names)")
        }
        guard found.count == 1 else {
            let ids = found.map { "\($0.id) at \($0.endpoint)" }.joined(separator: ", ")
            throw MembershipRequestFailure("\(text) can be several members: \(ids); use the beginning of the ID")
        }
        return member
    }
}
