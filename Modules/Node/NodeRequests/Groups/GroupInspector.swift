import Hashing
import Ring
import RowGroups
import StateMachines
import Storage

/// Inspects groups in a node's index and view. It does not wait for the disk.
package struct GroupInspector {
    /// How long a group's size holds, for each of its pages. Counting one takes less than a thousandth of that.
    private static let restOfPage: Duration = .microseconds(200)

    /// The large groups, with the time of their next measurement. Never iterated.
    private var bulks: [ByteBuffer: (bulk: GroupInspection.Bulk, end: Instant)] = [:]

    package init() {}

    package mutating func inspect(
        _ group: ByteBuffer, in reader: ObjectReader, under view: ClusterView, by plane: GroupPlane, at now: Instant
    ) -> GroupInspection {
        let head = GroupKeys.standard.head(of: group)
        let isBehind = KeptRecords.exist(ofHead: view.ring.tokenSpace.token(of: head).value, in: reader)
        var bulk: GroupInspection.Bulk? = bulks[group].flatMap { now < $0.end ? $0.bulk : nil }
        if bulk == nil {
            let usage: SpaceUsage = reader.usage(of: ClosedKeys.tokens(withPrefix: head))
            bulk = plane.bulk(of: group, storedBytes: usage.bytes)
            bulks[group] = bulk.map { ($0, now.advanced(by: Self.restOfPage * usage.records)) }
        }
        return GroupInspection(
            hasHead: reader.hasHead(of: group, in: view), hasPages: reader.hasPages(beside: head, in: view),
            reachableReplicas: view.runners(forHead: head).count, sweepFailure: plane.sweepFailure(of: group),
            bulk: bulk, copy: reader.damagedRecords > 0 || reader.isSuspended ? .doubted : isBehind ? .behind : .whole)
    }
}

extension ObjectReader {
    /// Returns whether the index has a page in the place of a head. Rarely, that belongs to another group.
    fileprivate func hasPages(beside head: ByteBuffer, in view: ClusterView) -> Bool {
        let tokens = ClosedKeys.tokens(withPrefix: head)
        let token = view.ring.tokenSpace.token(of: head).value
        var next: UInt64? = tokens.lowerBound
        while let first = next {
            let part = page(tokens: first...tokens.upperBound, limit: 64)
            if part.entries.contains(where: { $0.isClosed && !$0.isDeleted && $0.token != token }) { return true }
            next = part.next
        }
        return false
    }
}
