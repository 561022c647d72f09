import GroupKinds
import Hashing
import NodeRequests
import RedisCommands
import RedisScripts
import Ring
import RowGroups
import StateMachines
import Storage
import TableEngine

/// Runs the batches of groups: quick ones at once, and the others on the ``ProgramThreads``.
///
/// Several short ones share a thread and end together. Their calls to the store then share messages and syncs too.
struct BatchThreads: Sendable {
    /// The time after which a batch begins no further program.
    private static let batchTime: Duration = .milliseconds(50)
    /// The time after which the batches that have not begun are spread over the threads.
    private static let sharedTime: Duration = .milliseconds(1)

    let storage: StorageRunner
    let tokenSpace: TokenSpace
    let limits: DatabaseLimits
    let driver: GroupDriver

    /// Runs the batch of an atomic database, which can take long, and so shares its thread with no other.
    func run(alone batch: GroupBatch) {
        storage.programs.perform(isForDatabase: true) { driver.receive([perform(batch)]) }
    }

    /// Passes each result to the driver, in one call or in several.
    func run(_ batches: ArraySlice<GroupBatch>) {
        storage.programs.perform(isForDatabase: false) {
            let end: Instant = Clock.now().advanced(by: Self.sharedTime)
            var (rest, results): (ArraySlice<GroupBatch>, [BatchResult]) = (batches, [])
            while results.isEmpty || Clock.now() < end, let batch = rest.popFirst() { results.append(perform(batch)) }
            driver.receive(results)
            for half in [rest.prefix(rest.count / 2), rest.dropFirst(rest.count / 2)] where !half.isEmpty {
                run(half)
            }
        }
    }

    /// Runs a batch on the caller's thread, unless that may take long or wait for the disk.
    func performIfQuick(_ batch: GroupBatch, of kind: GroupKind?) -> BatchResult? {
        guard case .tables(.shard) = kind else { return nil }
        return adjusted(batch, for: kind).performIfQuick(
            isBrief: TableInterpreter.isBrief, interpreter: interpreter(for: batch.group, of: kind)
        ) { [storage, tokenSpace, group = batch.group] name in
            let key: ByteBuffer = GroupKeys.standard.page(name, of: group)
            guard
                case .found(let page) = try? storage.reader.readIfCached(
                    token: tokenSpace.token(of: key).value, key: key)
            else { return nil }
            return GroupKeys.slice(of: page)
        }
    }

    private func perform(_ batch: GroupBatch) -> BatchResult {
        let end: Instant = Clock.now().advanced(by: Self.batchTime)
        let group = batch.group
        let kind = GroupKind(name: group)
        return adjusted(batch, for: kind).perform(interpreter: interpreter(for: group, of: kind)) {
            [storage, tokenSpace] name in
            let key: ByteBuffer = GroupKeys.standard.page(name, of: group)
            return (try? storage.read(token: tokenSpace.token(of: key).value, key: key)).flatMap(GroupKeys.slice)
        } isStored: { [storage, tokenSpace] name in
            StoredGroup(group, in: storage.reader, tokenSpace: tokenSpace).has(name)
        } isOver: {
            Clock.now() >= end
        }
    }

    private func adjusted(_ given: consuming GroupBatch, for kind: GroupKind?) -> GroupBatch {
        var batch: GroupBatch = given
        batch.limits.messageBytes = GroupLimits.messageBytes
        if case .database = kind { limits.widen(&batch.limits) }
        if let headBytes = kind?.headBytes { batch.limits.headBytes = headBytes }
        return batch
    }

    private func interpreter(for group: ByteBuffer, of kind: GroupKind?) -> GroupInterpreter {
        let interpreters = GroupInterpreters(databases: limits, scripts: RedisInterpreter.run(_:in:))
        return { [storage, driver] (program, rows) throws(GroupFailure) in
            defer {
                if rows.failure?.kind == .damaged, !ScrubProgram.matches(program) { driver.noteDamage(in: group) }
            }
            return try interpreters.run(program, on: rows, of: kind, at: storage.time.read())
        }
    }
}
