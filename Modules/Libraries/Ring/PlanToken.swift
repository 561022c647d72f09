import StateMachines

/// The changes of a ``MembershipPlan``, and a digest of the membership for which they were planned.
///
/// An operator returns the token to apply the changes, so that no node has to store the plan.
package struct PlanToken: Hashable, Sendable {
    /// The changes, in the order in which they are applied: at most ``changeLimit``.
    package let changes: [MembershipChange]
    /// A digest of what placement depends on: the members with their weights and zones, and which member took the
    /// place of which. It does not change while partitions move.
    package let basis: UInt64

    /// Whether the plan also has the cluster balance its tables. It may then have no changes.
    package let balancesTables: Bool

    /// It stands before the changes, and is not the tag of any.
    private static let balancingTag: UInt8 = 0x80

    /// The maximum number of changes.
    package static let changeLimit = 64

    init(changes: [MembershipChange], basis: UInt64, balancesTables: Bool = false) {
        self.balancesTables = balancesTables
        self.changes = changes
        self.basis = basis
    }

    /// Reads the text form of a token.
    package init(text: String) throws(DecodingFailure) {
        guard text.utf8.count <= 8192, var buffer = Base64.url.decode(text) else { throw .invalid("a plan") }
        basis = try buffer.decodeInteger("the basis of a plan")
        balancesTables = buffer.getInteger(at: buffer.readerIndex) == Self.balancingTag
        if balancesTables { buffer.moveReaderIndex(forwardBy: 1) }
        var changes: [MembershipChange] = []
        while buffer.readableBytes > 0 {
            guard changes.count < Self.changeLimit else { throw .tooLarge("a plan", limit: Self.changeLimit) }
            changes.append(try MembershipChange(decoding: &buffer))
        }
        guard !changes.isEmpty || balancesTables else { throw .invalid("a plan") }
        self.changes = changes
    }

    /// The text form: letters, digits, `-` and `_`.
    package var text: String {
        var buffer = ByteBuffer()
        buffer.writeInteger(basis)
        if balancesTables { buffer.writeInteger(Self.balancingTag) }
        for change in changes {
            change.encode(into: &buffer)
        }
        return Base64.url.encode(buffer)
    }
}
