import Hashing
import PlantedBugs
import StateMachines

extension Member {
    /// Merges another record of the member, and returns whether that changed anything.
    ///
    /// The record is a product of two semilattices, so merging is idempotent, commutative, associative and
    /// inflationary. Two records of the same version can have different own fields if the node's disk was rolled back,
    /// if it runs twice, or if one of its starts failed. In that case all members keep the own fields whose encoding is
    /// less, and the boot IDs of both records.
    @discardableResult
    public mutating func merge(_ other: Member) -> Bool {
        precondition(id == other.id, "cannot merge the records of different members")
        let before = directive
        directive = directive.merged(with: other.directive)
        var changed = directive != before
        guard version <= other.version else { return changed }
        if version < other.version {
            adoptOwnFields(of: other)
            return true
        }
        let all = bootIDs == other.bootIDs ? bootIDs : Self.least(bootIDs + other.bootIDs)
        changed = changed || bootIDs != all
        // Different own fields with one version are rare, and encoding is expensive.
        if !hasSameOwnFields(as: other), other.isPreferred(over: self) {
            adoptOwnFields(of: other)
            changed = true
        }
        bootIDs = all
        return changed
    }

    private mutating func adoptOwnFields(of other: Member) {
        let winner = directive
        self = other
        directive = winner
        if PlantedBug.ownWordUndoesOperators.isPlanted { directive = other.directive }
    }

    private func isPreferred(over other: Member) -> Bool {
        var own = ByteBuffer()
        var others = ByteBuffer()
        encodeOwnWord(into: &own)
        other.encodeOwnWord(into: &others)
        return own.readableBytesView.lexicographicallyPrecedes(others.readableBytesView)
    }

    /// Returns whether the member's own fields are the same in both records, whatever the directive and
    /// the boot IDs are.
    public func hasSameOwnFields(as other: Member) -> Bool {
        var copy = other
        copy.directive = directive
        copy.bootIDs = bootIDs
        copy.isHeldBack = isHeldBack
        return copy == self && hasSameTexts(as: other)
    }

    /// Compares the bytes of the texts, because these are sent and hashed. For Swift, strings are also equal if they
    /// are only canonically equivalent in Unicode.
    private func hasSameTexts(as other: Member) -> Bool {
        name.utf8.elementsEqual(other.name.utf8) && host.utf8.elementsEqual(other.host.utf8)
            && zone.utf8.elementsEqual(other.zone.utf8)
            && softwareVersion.utf8.elementsEqual(other.softwareVersion.utf8)
    }

    /// A number that grows with every merge that changes the version or the directive (see
    /// ``Directive/measure`` for an exception). Less than 2^54, so that the sum of all members' fits into 64 bits.
    var measure: UInt64 { version + directive.measure }

    /// Returns the hash of a whole record, from its canonical form.
    static func digest(of form: ByteBuffer) -> UInt64 { Murmur3.hash128(form).0 }
}
