import Hashing
import Ring
import RowGroups
import StateMachines
import Storage

extension GroupInspection {
    /// Inspects a group in a node's index and view. It does not wait for the disk.
    package init(of group: ByteBuffer, in reader: ObjectReader, under view: ClusterView, by plane: GroupPlane) {
        let head = GroupKeys.standard.head(of: group)
        let isBehind = KeptRecords.exist(ofHead: view.ring.tokenSpace.token(of: head).value, in: reader)
        self.init(
            hasHead: reader.hasHead(of: group, in: view), hasPages: reader.hasPages(beside: head, in: view),
            reachableReplicas: view.runners(forHead: head).count, sweepFailure: plane.sweepFailure(of: group),
            bulk: plane.bulk(of: group, storedBytes: reader.usage(of: ClosedKeys.tokens(withPrefix: head)).bytes),
            copy: reader.damagedRecords > 0 || reader.isSuspended ? .doubted : isBehind ? .behind : .whole)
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
