import Histories
import NodeRequests
import Ring
import RowGroups
import SimulatedNode
import StateMachines

/// Checks that each member can read all rows of its head, or else of the state that it keeps.
struct KeptStateChecker {
    let world: World

    /// Leaves out the disks that have ever failed, because a page that cannot be read cannot be spared.
    func check(_ groups: [ByteBuffer]) -> Violation? {
        for host in world.hosts where !host.isDamaged && !host.isClone && host.diskFaults.change({ $0.count == 0 }) {
            for group in groups {
                guard let flaw = host.diskFaults.suspended({ flaw(of: group, at: host) }) else { continue }
                return Violation(.wholeStateIsKept, "host \(host.index), group \(String(buffer: group)): \(flaw)")
            }
        }
        return nil
    }

    func stored(_ group: ByteBuffer, at host: SimulatedHost) -> StoredGroup? {
        host.node.map { StoredGroup(group, in: $0.reader, tokenSpace: world.ring.tokenSpace) }
    }

    private func flaw(of group: ByteBuffer, at host: SimulatedHost) -> String? {
        guard let stored = stored(group, at: host) else { return nil }
        let record = try? stored.record()
        // The groups of the simulator fit into one portion.
        guard let head = record ?? stored.head, let state = KeptState(head: head, load: stored.page),
            state.portion(from: ByteBuffer()) == nil
        else { return nil }
        return record == nil ? "its head lacks a page, and it keeps no earlier one" : "the kept state lacks a page"
    }
}
