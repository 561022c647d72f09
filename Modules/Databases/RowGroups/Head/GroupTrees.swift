import PlantedBugs
import StateMachines

/// The trees of a group.
struct GroupTrees: Equatable, Sendable {
    /// A tree beside the group's own, which lasts while it is used.
    struct Copy: Equatable, Sendable {
        let id: UInt64
        /// For a pin, the last version whose pages it can share with the group's own tree; `nil` for a draft.
        let pinnedVersion: UInt64?
        var root: Page
        /// Only a snapshot pin has one.
        var record: PinRecord?

        var archiveTerm: UInt64? { record?.holder.term }
        var isArchivePin: Bool { archiveTerm != nil }

        /// Returns whether it is an archive pin that keeps too many replaced pages.
        func isCostly(under limits: GroupLimits) -> Bool {
            isArchivePin && record?.rewrittenBytes ?? 0 > max(limits.archivePinBytes, root.byteCount / 2)
        }

        func isSame(as other: Copy) -> Bool { id == other.id && pinnedVersion == other.pinnedVersion }
    }

    var root: Page = Page()
    /// In the order in which they were made.
    var copies: [Copy] = []
    /// The outputs for which the receipts have no room.
    var outputs: Page = Page()

    var tops: [PageReference] { ([root, outputs] + copies.map(\.root)).flatMap(\.children).compactMap(\.reference) }
    /// About the size of all their pages. A plain pin counts as if it shared none.
    var byteCount: Int {
        copies.reduce(root.byteCount + outputs.byteCount) { $0 + ($1.record?.rewrittenBytes ?? $1.root.byteCount) }
    }

    var pins: [Copy] { copies.filter { $0.pinnedVersion != nil } }

    var snapshotPins: [SnapshotPin] {
        copies.compactMap { copy in
            copy.record.map { SnapshotPin(id: copy.id, holder: $0.holder, isCurrent: $0.state == .current) }
        }
    }

    mutating func add(_ copy: Copy) throws(GroupFailure) {
        guard !copies.contains(where: { $0.id == copy.id }) else {
            throw GroupFailure(.invalid, "the group has a pin or a draft with this ID")
        }
        let taken = copies.count { $0.isArchivePin == copy.isArchivePin }
        if copy.isArchivePin, taken >= GroupLimits.archivePins {
            throw GroupFailure(.busy, "the archive has too many pins in the group")
        }
        guard taken < GroupLimits.copies else {
            throw GroupFailure(.busy, "too many backups, exports, restores and imports use it: try again later")
        }
        copies.append(copy)
    }

    /// Returns a snapshot pin of the group's own rows.
    ///
    /// - Parameter releasedTerm: The highest term of the pins that the same program has ended.
    func makePin(as id: UInt64, for holder: PinHolder, version: UInt64, releasedTerm: UInt64) throws(GroupFailure)
        -> Copy
    {
        // The pin would store the stand-in, over a head that may yet come back.
        guard root.children.first?.reference != .lost else { throw .rowsAreLost }
        if let term = holder.term, term < copies.compactMap(\.archiveTerm).reduce(releasedTerm, max) {
            throw GroupFailure(.invalid, "a later archiver has pinned the group")
        }
        // The root's entries move into a page, or each swap would log them again.
        let outer = root.rows.isEmpty ? root : Page(height: root.height + 1, children: [Subtree(root)])
        return Copy(id: id, pinnedVersion: version, root: outer, record: PinRecord(holder: holder))
    }

    /// Notes that the batch on top of a version has written the group's own rows.
    mutating func outdatePins(after version: UInt64) {
        for index in copies.indices where copies[index].record?.state == .current {
            if PlantedBug.pinMissesWriteOfItsBatch.isPlanted, copies[index].pinnedVersion == version { continue }
            copies[index].record?.state = .changed
        }
    }

    mutating func installDraft(at place: Int) {
        root = copies.remove(at: place).root
        for index in copies.indices { copies[index].record?.state = .replaced }
    }

    /// Counts replaced pages against the snapshot pins that keep them.
    mutating func chargePins(for garbage: [Garbage]) {
        for index in copies.indices where copies[index].record?.state != .current {
            for entry in garbage where entry.page.name.version <= copies[index].pinnedVersion ?? 0 {
                copies[index].record?.rewrittenBytes += entry.rewrittenBytes
            }
        }
    }
}
