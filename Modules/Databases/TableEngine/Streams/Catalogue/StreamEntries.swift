import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The catalogue's entries of streams, which change in the same steps as those of their tables.
struct StreamEntries {
    let context: StepContext

    func all() throws(GroupFailure) -> [TableStream] { try context.values(in: RowKeys.all(.stream)) }

    func store(_ stream: TableStream) throws(GroupFailure) { try context.rows.set(stream.name.key, to: stream.packed) }

    /// Follows the change of a table, and gives a new stream its label. The catalogue has its next version already.
    func follow(_ old: Table?, to new: inout Table) throws(GroupFailure) {
        let phase: TableStream.Phase =
            new.fence == nil || PlantedBug.streamIsEnabledAtOnce.isPlanted ? .enabled : .enabling
        if let former = old?.openStream,
            var entry: TableStream = try context.value(for: StreamName(table: new.schema.name, label: former.label).key)
        {
            if former.id != new.openStream?.id {
                try disable(entry)
            } else if entry.phase == .enabling, phase == .enabled {
                entry.phase = phase
                try store(entry)
            }
        }
        guard let stream = new.openStream, stream.id != old?.openStream?.id else { return }
        let name = try nextName(for: new.schema.name, after: old?.schema.stream?.label ?? 0)
        new.schema.stream?.label = name.label
        try store(
            TableStream(
                name: name, id: stream.id, view: stream.view, key: new.schema.key, sharding: new.schema.sharding,
                phase: phase))
    }

    /// Gives a table a new stream in place of its open one, from the catalogue's present version on.
    func renew(in old: Table, from generator: inout SeededGenerator) throws(GroupFailure) -> Table {
        var table = old
        table.schema.stream?.id = 0
        table = table.withIDs(from: &generator)
        table.fence = Fence(version: context.state.version, dropped: old.fence?.dropped ?? [])
        try follow(old, to: &table)
        return table
    }

    /// Throws if a client may not begin a further stream, because the upkeep cannot close and forget the others.
    func checkRoom() throws(GroupFailure) {
        let limit = context.limits.streamCount + Table.countLimit
        guard try context.rows.count(in: RowKeys.all(.stream)) >= limit else { return }
        throw GroupFailure(.busy, "too many streams are still being disabled: try again later")
    }

    func disable(_ stream: TableStream) throws(GroupFailure) {
        guard stream.isOpen else { return }
        var entry = stream
        entry.phase = .disabling
        entry.endVersion = context.state.version
        try store(entry)
    }

    private func nextName(for table: String, after label: UInt64) throws(GroupFailure) -> StreamName {
        var last = label
        for row in try context.rows.rows(in: StreamName.keys(of: table), isReversed: true, limit: 1) {
            last = max(last, try TableStream(stored: row.value).name.label)
        }
        return StreamName(table: table, label: max(last &+ 1, context.time.wall))
    }
}
