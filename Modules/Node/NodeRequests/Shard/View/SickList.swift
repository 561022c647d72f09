import PlantedBugs
import StateMachines

/// The members that run, but whose work others should do (SickMembers.md of `NodeControl`).
package struct SickList: Equatable, Sendable {
    /// At most one for each member.
    package var notes: [SickNote]

    package init(notes: [SickNote] = []) {
        self.notes = notes
    }

    /// Returns whether a member comes last as a coordinator and as a runner. Both ends of a broken link do, so that all
    /// nodes agree on a third member.
    package func passesOver(_ node: NodeID) -> Bool {
        if PlantedBug.brokenLinkIsIgnored.isPlanted { return hasSlowDisk(node) }
        return notes.contains { $0.member == node || $0.unreached.contains(node) }
    }

    package func hasSlowDisk(_ node: NodeID) -> Bool { notes.contains { $0.member == node && $0.isDiskSlow } }

    /// Returns the far end of a broken link because of which a member is not ready. Only the end with the greater ID
    /// gives way, so that broken links always leave a member ready.
    package func memberCutOff(from node: NodeID, where counts: (NodeID) -> Bool = { _ in true }) -> NodeID? {
        let farEnds: [NodeID] = notes.flatMap {
            $0.member == node ? $0.unreached : $0.unreached.contains(node) ? [$0.member] : []
        }
        return farEnds.first { $0 < node && counts($0) }
    }
}
