import Ring
import StateMachines

/// Why an operator's request makes no sense.
package struct MembershipRequestFailure: Error, Hashable, Sendable {
    /// The reason, in a sentence.
    package let reason: String
    /// Whether the request would have made sense earlier.
    package let isTooLate: Bool

    init(_ reason: String, isTooLate: Bool = false) {
        self.reason = reason
        self.isTooLate = isTooLate
    }
}

extension Member {
    /// Returns whether a text is its name, or at least four digits with which its ID begins.
    func isNamed(_ text: String) -> Bool {
        name == text || text.utf8.count >= 4 && "\(id)".hasPrefix(text.lowercased())
    }
}

extension Membership {
    /// Whether a member with this name or ID, or whose ID begins with these digits, has left.
    func hasLeft(_ text: String) -> Bool {
        records.contains { $0.effectiveState == .left && $0.isNamed(text) }
    }

    /// Returns the member in the ring with this name or ID, or whose ID begins with these digits, at least four. If
    /// several have the name, returns the preferred one, and never `other`.
    func member(
        named text: String, besides other: NodeID? = nil, preferring isPreferred: (Member) -> Bool
    ) throws(MembershipRequestFailure) -> Member {
        let present = records.filter { $0.effectiveState.isInRing }
        var found = present.filter { $0.name == text }
        if found.count > 1 { found.removeAll { $0.id == other } }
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
