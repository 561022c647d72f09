import GroupSnapshots
import PlantedBugs
import StateMachines
import TableEngine
import TableItems

/// Adds the databases and the tables of a snapshot to a point: first their changes, then slices.
final class GroupCopier {
    private let point: OpenPoint
    private let snapshot: Snapshot
    private let parent: Snapshot?
    private let reader: SnapshotReader
    /// The pins at which the next changes begin.
    private var kept: Snapshot
    /// Never iterated.
    private var sliceSources: [PartID: OpenPoint.SliceSource] = [:]

    init(of snapshot: Snapshot, since parent: Snapshot?, into point: OpenPoint) {
        self.point = point
        self.snapshot = snapshot
        self.parent = parent
        reader = SnapshotReader(of: snapshot, from: point.context.snapshots)
        kept = snapshot.filled(from: parent)
    }

    private var databases: [ByteBuffer] { point.context.settings.databases }

    private var tableIDs: [UInt64] {
        point.draft.partIDs.compactMap { part -> UInt64? in if case .table(let id) = part { id } else { nil } }
    }

    /// Gives the pins for the next point.
    func copy(then next: @escaping ArchiveCompletion<Snapshot>) {
        let done: ArchiveCompletion<Void> = { result in next(result.map { self.kept }) }
        let slices: ArchiveCompletion<Void> = unlessFailed(done) { _ in self.copySlices(then: done) }
        let tables: ArchiveCompletion<Void> = unlessFailed(done) { _ in self.copyTables(then: slices) }
        point.context.scheduler.runEach(of: ArraySlice(databases.indices), then: tables, run: copyDatabase)
    }

    private func copyDatabase(_ number: Int, then next: @escaping ArchiveCompletion<Void>) {
        let id = PartID.database(number)
        let group = databases[number]
        point.draft.define(id)
        sliceSources[id] = Self.slices { [reader] in reader.rows(ofDatabase: group, from: $0, then: $1) }
        let isFollowed = point.follow(id, hasOrigin: parent?.pin(of: group) != nil)
        if let failure = snapshot.unreadable.first(where: { $0.group == group }) {
            point.markUnreadable([id], because: failure.reason)
            return next(.success(()))
        }
        guard isFollowed else { return next(.success(())) }
        var cursor = ByteBuffer()
        let source: OpenPoint.ChangeSource = { [reader, parent] done in
            reader.rows(ofDatabase: group, since: parent, from: cursor) { result in
                if let rest = try? result.get().next { cursor = rest }
                let changes = result.map { OpenPoint.Changes(parts: [(id, $0.rows)], isLast: $0.next == nil) }
                done(changes.mapError { SourceFailure($0) })
            }
        }
        let copied: ArchiveCompletion<SourceFailure?> = unlessFailed(next) { [self] failure in
            if let failure, failure.kind == .unavailable {
                point.markUnreadable([id], because: failure.reason)
                keepOldPins { $0 == group }
            } else if let failure {
                markBroken([id], by: failure)
            }
            next(.success(()))
        }
        point.copyChanges(as: .changes(id), from: source, then: copied)
    }

    private func copyTables(then next: @escaping ArchiveCompletion<Void>) {
        let hasOrigin = parent?.shardCount != nil
        let followed = tableIDs.filter { point.follow(.table($0), hasOrigin: hasOrigin) }
        let listed: SourceCompletion<[Table]> = { [self] result in
            switch result {
            case .success(let tables):
                define(tables)
                copyChanges(ofTables: followed.filter { point.draft[.table($0)] != nil }, then: next)
            case .failure(let failure):
                point.draft.markCatalogueUnreadable()
                leaveOutTables(for: failure)
                next(.success(()))
            }
        }
        if let failure = snapshot.unreadable.first(where: { !databases.contains($0.group) }) {
            return listed(.failure(SourceFailure(failure)))
        }
        point.read(readCatalogue, then: listed)
    }

    private func readCatalogue(then next: @escaping SourceCompletion<[Table]>) {
        reader.tables { result in next(result.mapError { SourceFailure($0) }) }
    }

    private func define(_ tables: [Table]) {
        for table in tables {
            let id = PartID.table(table.schema.id)
            var bare = table
            bare.schema.stream = nil
            point.draft.define(id, name: table.schema.name, definition: bare.packed, hasStream: bare != table)
            sliceSources[id] = Self.slices { [reader] in reader.slice(of: table, from: $0, then: $1) }
        }
        for id in tableIDs where sliceSources[.table(id)] == nil { point.draft.remove(.table(id)) }
    }

    private func copyChanges(ofTables ids: [UInt64], then next: @escaping ArchiveCompletion<Void>) {
        guard let parent, let first = ids.first, point.draft[.table(first)]?.isReadable == true else {
            return next(.success(()))
        }
        var cursor: TableChanges.Cursor?
        let source: OpenPoint.ChangeSource = { [reader] done in
            reader.changes(ofTables: ids, since: parent, from: cursor) { result in
                if let rest = try? result.get().next { cursor = rest }
                let changes = result.map { batch -> OpenPoint.Changes in
                    let parts = batch.tables.map { (id: PartID.table($0.id), rows: $0.rows) }
                    return OpenPoint.Changes(parts: parts, isLast: batch.next == nil)
                }
                done(changes.mapError { SourceFailure($0) })
            }
        }
        let copied: ArchiveCompletion<SourceFailure?> = unlessFailed(next) { [self] failure in
            guard let failure else { return next(.success(())) }
            switch failure.kind {
            case .damaged where ids.count > 1:
                // Only the tables that need the lost page break.
                for id in ids { point.writer.discard(.table(id)) }
                let halves = [Array(ids[..<(ids.count / 2)]), Array(ids[(ids.count / 2)...])]
                return point.context.scheduler.runEach(of: halves[...], then: next) {
                    self.copyChanges(ofTables: $0, then: $1)
                }
            case .damaged, .missedChanges: markBroken(ids.map(PartID.table), by: failure)
            case .unavailable: leaveOutTables(for: failure)
            }
            next(.success(()))
        }
        point.copyChanges(as: .changesOfTables, from: source, then: copied)
    }

    /// Parts that cannot be restored come first, and among them a new table does not wait for a large one. The others
    /// go by their rounds, or small parts that begin again and again would starve the rest.
    private func copySlices(then next: @escaping ArchiveCompletion<Void>) {
        func rank(_ part: ArchivedPart) -> (Int, Int) {
            let round: Int = part.nextBase?.firstPoint ?? 0
            return (part.base == nil ? 0 : round, part.nextBase?.rowBytes ?? 0)
        }
        let parts = point.draft.partIDs.compactMap { point.draft[$0] }.filter { $0.nextBase != nil }
        let ordered = parts.sorted { rank($0) < rank($1) }
        point.context.scheduler.runEach(of: ordered[...], then: next) { [self] part, done in
            guard let source = sliceSources[part.id] else { return done(.success(())) }
            point.copySlices(of: part.id, from: source, then: done)
        }
    }

    private func markBroken(_ ids: [PartID], by failure: SourceFailure) {
        if !PlantedBug.lostPinKeepsBase.isPlanted { point.markBroken(ids, by: failure) }
    }

    /// The tables share their pins, so none can go on without the others.
    private func leaveOutTables(for failure: SourceFailure) {
        point.markUnreadable(tableIDs.map(PartID.table), because: failure.reason)
        keepOldPins { [databases] in !databases.contains($0) }
    }

    private func keepOldPins(of isLeftOut: (ByteBuffer) -> Bool) {
        if !PlantedBug.changesUseOtherPins.isPlanted { kept = kept.reverting(isLeftOut, to: parent) }
    }

    private static func slices(
        from read: @escaping (ByteBuffer, @escaping SnapshotCompletion<SnapshotRows>) -> Void
    ) -> OpenPoint.SliceSource {
        { cursor, next in
            read(cursor ?? ByteBuffer()) { result in
                next(result.map { OpenPoint.Slice(rows: $0.rows, next: $0.next) }.mapError { SourceFailure($0) })
            }
        }
    }
}
