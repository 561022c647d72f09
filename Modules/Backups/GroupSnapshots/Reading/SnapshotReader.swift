import PlantedBugs
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Reads the settled rows of a snapshot, in bounded batches. It has no state, so each call can be repeated.
package struct SnapshotReader {
    struct SettledItems {
        let rows: [ShardItems.Settled]
        let next: ByteBuffer?
    }

    /// The most shards that a slice reads at once.
    private static let sliceShards: Int = 64

    private let snapshot: Snapshot
    private let source: SnapshotSource

    package init(of snapshot: Snapshot, from source: SnapshotSource) {
        self.snapshot = snapshot
        self.source = source
    }

    /// Reads the definitions of all tables, in the order of their names.
    package func tables(then next: @escaping SnapshotCompletion<[Table]>) {
        tables(from: ByteBuffer(), after: [], then: next)
    }

    /// Reads rows of a database's group, or with an earlier snapshot, its changes. The first cursor is empty.
    package func rows(
        ofDatabase group: ByteBuffer, since earlier: Snapshot? = nil, from cursor: ByteBuffer,
        then next: @escaping SnapshotCompletion<SnapshotRows>
    ) {
        read(source.databaseRows, of: group, since: earlier, from: cursor, then: next)
    }

    /// Reads items of one of the snapshot's tables, from one shard. The first cursor is empty.
    package func rows(of table: Table, from cursor: ByteBuffer, then next: @escaping SnapshotCompletion<SnapshotRows>) {
        rows(of: table, at: ItemCursor(cursor, in: table.schema), byteLimit: source.limits.batchBytes, then: next)
    }

    /// Reads like ``rows(of:from:then:)``. If the shard has little of the table, the following ones probably have
    /// little too, so it also reads many of them at once.
    package func slice(of table: Table, from cursor: ByteBuffer, then next: @escaping SnapshotCompletion<SnapshotRows>)
    {
        let start = ItemCursor(cursor, in: table.schema)
        let budget = source.limits.shardsInFlight * source.limits.batchBytes
        rows(of: table, from: cursor) { result in
            guard let first = result.value(else: next) else { return }
            let weight: Int = first.rows.reduce(0) { $0 + RangeRead.weight($1.key, $1.value) }
            let share: Int = max(2 * weight, budget / Self.sliceShards, 1)
            guard start.beginsShard, share <= source.limits.batchBytes else { return next(result) }
            let shards = sequence(first: start) { $0.key(goingOnAt: nil).map { ItemCursor($0, in: table.schema) } }
            source.gather(Array(shards.dropFirst().prefix(budget / share))) { place, done in
                rows(of: table, at: place, byteLimit: share, then: done)
            } then: { (later: Result<[SnapshotRows], SnapshotFailure>) in
                // A failure is reported once the cursor has reached its shard.
                let batches: [SnapshotRows] = [first] + ((try? later.get()) ?? [])
                let complete: Int = zip(batches, shards).prefix { $0.0.next == $0.1.key(goingOnAt: nil) }.count
                let gapless = batches.prefix(complete + 1)
                next(.success(SnapshotRows(rows: gapless.flatMap(\.rows), next: gapless.last?.next)))
            }
        }
    }

    /// Reads changes of the tables with some IDs, which both snapshots must have. The first cursor is `nil`.
    ///
    /// A change can repeat the value that its key had, or remove a key that had none.
    package func changes(
        ofTables ids: [UInt64], since earlier: Snapshot, from cursor: TableChanges.Cursor?,
        then next: @escaping SnapshotCompletion<TableChanges>
    ) {
        guard ids.isEmpty || pins(of: TableGroup.catalogue.name, since: earlier, else: next) != nil else { return }
        let places: [TableChanges.Cursor.Place] = ids.isEmpty ? [] : cursor?.places ?? firstPlaces(since: earlier)
        source.gather(Array(places.prefix(source.limits.shardsInFlight))) { place, done in
            items(of: ids, since: earlier, at: place, byteLimit: source.limits.batchBytes, then: done)
        } then: { (result: Result<[SettledItems], SnapshotFailure>) in
            next(result.map { TableChanges($0, of: places) })
        }
    }

    /// An item with an intent changes without its shard, if its record commits in another.
    private func firstPlaces(since earlier: Snapshot) -> [TableChanges.Cursor.Place] {
        let names = (0..<(snapshot.shardCount ?? 0)).map { TableGroup.shard($0).name }
        let own = names.map { snapshot.pin(of: $0) }
        let old = names.map { earlier.pin(of: $0) }
        let readsIntents = own != old && !PlantedBug.unchangedShardIsSkipped.isPlanted
        let shards = own.indices.filter { shard in
            guard let pin = own[shard], pin == old[shard] else { return true }
            return readsIntents && pin.hasIntents
        }
        return shards.map { (shard: $0, start: ByteBuffer()) }
    }

    /// Reads some definitions: those of all tables, or only that with a name.
    func tables(
        named name: String?, from cursor: ByteBuffer,
        then next: @escaping SnapshotCompletion<(tables: [Table], next: ByteBuffer?)>
    ) {
        let group = TableGroup.catalogue.name
        let keys = name.map(PinnedTables.keys(ofTable:)) ?? PinnedTables.catalogueKeys
        read([keys], of: group, since: nil, from: cursor) { result in
            guard let batch = result.value(else: next) else { return }
            var all: [Table] = []
            do throws(GroupFailure) {
                for row in batch.rows.compactMap(\.value) {
                    if let table = try PinnedTables.definition(in: row) { all.append(table) }
                }
            } catch {
                return next(.failure(SnapshotFailure(error, in: group)))
            }
            next(.success((all, batch.next)))
        }
    }

    private func tables(from cursor: ByteBuffer, after found: [Table], then next: @escaping SnapshotCompletion<[Table]>)
    {
        tables(named: nil, from: cursor) { result in
            guard let batch = result.value(else: next) else { return }
            let all = found + batch.tables
            if let rest = batch.next { tables(from: rest, after: all, then: next) } else { next(.success(all)) }
        }
    }

    private func read(
        _ ranges: [KeyRange], of group: ByteBuffer, since earlier: Snapshot?, from cursor: ByteBuffer,
        then next: @escaping SnapshotCompletion<SnapshotRows>
    ) {
        guard let (own, old) = pins(of: group, since: earlier, else: next) else { return }
        guard own != old else {
            return source.scheduler.complete(next, with: .success(SnapshotRows(rows: [], next: nil)))
        }
        ReadRows(ranges: ranges, pin: own, earlier: old, start: cursor, byteLimit: source.limits.batchBytes)
            .send(to: group, through: source.groups, then: next)
    }

    private func rows(
        of table: Table, at place: ItemCursor, byteLimit: Int, then next: @escaping SnapshotCompletion<SnapshotRows>
    ) {
        items(of: [table.schema.id], since: nil, at: (place.shard, place.row), byteLimit: byteLimit) { result in
            guard let read = result.value(else: next) else { return }
            let rows = read.rows.filter { $0.item != nil }.map { ChangedRow(key: $0.key, value: $0.item) }
            next(.success(SnapshotRows(rows: rows, next: place.key(goingOnAt: read.next))))
        }
    }

    private func items(
        of tables: [UInt64], since earlier: Snapshot?, at place: TableChanges.Cursor.Place, byteLimit: Int,
        then next: @escaping SnapshotCompletion<SettledItems>
    ) {
        let group = TableGroup.shard(place.shard).name
        guard let (own, old) = pins(of: group, since: earlier, else: next) else { return }
        ShardRead(tables: tables, in: own, since: old, from: place.start, byteLimit: byteLimit)
            .send(to: group, through: source.groups) { result in
                if let found = result.value(else: next) { settle(found, of: group, then: next) }
            }
    }

    private func settle(
        _ found: ShardItems, of group: ByteBuffer, then next: @escaping SnapshotCompletion<SettledItems>
    ) {
        source.gather(found.attempts, each: readRecords) { result in
            guard let committed = result.value(else: next) else { return }
            do throws(GroupFailure) {
                let rows = try found.settled(committed: Set(committed.joined()))
                next(.success(SettledItems(rows: rows, next: found.next)))
            } catch {
                next(.failure(SnapshotFailure(error, in: group)))
            }
        }
    }

    private func readRecords(of attempts: (home: Int, ids: [UInt64]), then next: @escaping SnapshotCompletion<[UInt64]>)
    {
        let home = TableGroup.shard(attempts.home).name
        guard let pin = pins(of: home, since: nil, else: next)?.own else { return }
        ReadRecords(attempts: attempts.ids, pin: pin).send(to: home, through: source.groups, then: next)
    }

    /// Returns a group's pins in both snapshots, or reports that one is missing.
    private func pins<Value>(
        of group: ByteBuffer, since earlier: Snapshot?, else next: @escaping SnapshotCompletion<Value>
    ) -> (own: UInt64, old: UInt64?)? {
        let old = earlier?.pin(of: group)
        if let own = snapshot.pin(of: group), earlier == nil || old != nil { return (own.id, old?.id) }
        let failure = SnapshotFailure(kind: .lostPin, group: group, reason: "the snapshot has left it out")
        source.scheduler.complete(next, with: .failure(failure))
        return nil
    }
}
