import Causality
import ClusterArchive
import ClusterBackup
import Coordinator
import GroupKinds
import GroupSnapshots
import IdealComponents
import KeyQueries
import RedisCommands
import ReplicaSync
import Ring
import RowGroups
import Standby
import StateMachines
import TableEngine
import TableItems
import Testing

/// A cluster of one node with one database, whose parts answer at once.
final class IdealStandby: ApplyPort {
    var valueByteLimit = 1 << 20
    let tables: IdealTables
    let databases: [ByteBuffer] = [DatabaseStep.groups[0]]
    let pendingMerges: PendingMerges = PendingMerges()
    var objects: [ByteBuffer: Object] = [:]
    /// Decides when a merge is stored, after the check of its pass.
    var delayMerge: (@escaping () -> Void) -> Void = { $0() }
    var generation: ReapGeneration = .first
    var time: CommonTime = CommonTime(1_800_000_000_000)
    /// Runs once, before the next program of the database.
    var interlude: (() -> Void)?
    private(set) var merges: [BackupRequest.Operation] = []
    private let configuration: RingConfiguration
    private var membership: Membership
    private var database: IdealGroup
    private var generator: SeededGenerator = SeededGenerator(seed: 1)

    init(version: String = Member.ownSoftwareVersion) throws {
        var limits = TableLimits()
        limits.shardCount = 2
        tables = IdealTables(limits: limits)
        var storage = GroupLimits()
        storage.programBytes = 1 << 20
        database = IdealGroup(storingWithin: storage)
        let shape = RingConfiguration(partitions: 8, replicas: 1)
        configuration = try #require(shape)
        let member = Member(
            id: NodeID(high: 1, low: 1), name: "n1", host: "127.0.0.1", port: 1, state: .up, holdings: .none(of: 8),
            softwareVersion: version)
        membership = Membership([member])
    }

    var ring: HashRing { HashRing(membership, configuration: configuration) }

    var description: ClusterDescription {
        ClusterDescription(
            name: "standby", configuration: configuration, membership: membership, reporter: ring.members[0].id,
            generation: generation, time: time.wall)
    }

    func advance(to role: ClusterRole) { membership.advance(to: role) }

    func perform(_ request: TableRequest, then next: @escaping (TableOutcome) -> Void) { next(tables.perform(request)) }

    func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
        let pending = interlude.take()
        pending?()
        do { next(.done(try run(request.program))) } catch { next(.notApplied(error)) }
    }

    func list(_ request: RangeRequest, then next: @escaping (QueryAnswer) -> Void) {
        let listed = objects.filter { request.includesDeleted || !$0.value.isDeleted(at: time.wall) }
        let keys = listed.keys.filter { request.range.contains($0) }.sorted { $0.precedes($1) }
        var page = ListedRange(time: time.wall)
        page.entries = keys.prefix(request.limit).map { KeyState(key: $0, object: Object()) }
        if keys.count > request.limit { page.next = RangeCursor(key: page.entries.last?.key, changes: nil) }
        next(.range(page))
    }

    func merge(_ request: BackupRequest, then next: @escaping (BackupResponse) -> Void) {
        merges.append(request.operation)
        guard case .merge(let entries, _) = request.operation else { return next(.failed("it is not a merge")) }
        delayMerge {
            for entry in entries { self.objects[entry.key, default: Object()].merge(entry.object) }
            next(.done)
        }
    }

    // MARK: - As a follower

    /// Serves a request, and passes it and its answer through their encodings.
    @discardableResult
    func ask(_ request: ApplyRequest) throws -> ApplyAnswer {
        var answer = ByteBuffer()
        ApplyDesk(at: self).serve(try ApplyRequest(packed: request.packed)) { answer = $0.packed }
        return try ApplyAnswer(packed: answer)
    }

    func failure(of request: ApplyRequest) throws -> ApplyFailure.Kind? {
        guard case .failed(let failure) = try ask(request) else { return nil }
        return failure.kind
    }

    func draft(by request: ApplyRequest) throws -> UInt64 {
        let answer = try ask(request)
        guard case .begun(let draft) = answer else { throw ApplyFailure(.refused, "\(answer)") }
        return draft
    }

    /// Changes the record, and returns it.
    @discardableResult
    func edit(_ change: (inout StandbyRecord) -> Void) throws -> StandbyRecord {
        guard case .record(let old) = try ask(.readRecord) else { throw ApplyFailure(.refused, "no record") }
        var new = old ?? StandbyRecord(archive: 7, place: "here")
        change(&new)
        let answer = try ask(.swapRecord(old: old, new: new))
        guard answer == .record(new) else { throw ApplyFailure(.refused, "\(answer)") }
        return new
    }

    /// Finishes the point in progress, and begins another.
    func begin(_ point: Int) throws {
        try ask(.becomeStandby)
        try edit { $0.finish() }
        try edit { $0.begin(StandbyRecord.Point(number: point, time: 10)) }
    }

    func promote() throws {
        try edit { $0.finish() }
        try edit { $0.isPromoted = true }
        #expect(try ask(.promote) == .role(.promoted))
    }

    // MARK: - The database

    func command(_ line: String) throws {
        try step(.call(.command(line.split(separator: " ").map { ByteBuffer(string: String($0)) })))
    }

    func step(_ work: DatabaseStep.Work) throws {
        var program = ByteBuffer()
        DatabaseStep(work, in: 0).encode(into: &program)
        _ = try run(program)
    }

    @discardableResult
    func copy(_ action: CopyRequest.Action, from cursor: ByteBuffer = ByteBuffer()) throws -> CopyAnswer {
        var request = CopyRequest(action, in: 0, copy: action == .survey ? 0 : 1)
        request.cursor = cursor
        return try CopyAnswer(decoding: run(request.encoded))
    }

    /// Returns all rows but the mark. It needs no pin, for which drafts may leave no slot.
    func liveRows() throws -> [GroupRows.Row] {
        var found: [GroupRows.Row] = []
        _ = try database.run(seed: 0) { rows throws(GroupFailure) in
            found = try rows.rows(in: StandbyMark.laterRows, limit: 1000)
            return ProgramEnd(ByteBuffer())
        }
        return found
    }

    func endLease(of draft: UInt64) {
        _ = try? run(CopyRequest(.release, in: 0, copy: draft).encoded)
    }

    /// Returns the rows that a backup gets.
    func rows() throws -> [ChangedRow] {
        var rows: [ChangedRow] = []
        var answer = try copy(.pin)
        repeat {
            answer = try copy(.readRows, from: answer.next)
            while answer.bytes.readableBytes > 0 {
                let key = try ByteBuffer(decoding: &answer.bytes)
                rows.append(ChangedRow(key: key, value: try ByteBuffer(decoding: &answer.bytes)))
            }
        } while answer.next.readableBytes > 0
        try copy(.release)
        return rows
    }

    private func run(_ program: ByteBuffer) throws(GroupFailure) -> ByteBuffer {
        let limits = DatabaseLimits(valueBytes: 1 << 20, time: .seconds(600))
        let interpreters = GroupInterpreters(databases: limits) { _, _ in .error("no Lua") }
        let end = try database.run(seed: generator.next()) { [time] rows throws(GroupFailure) in
            try interpreters.run(program, on: rows, of: .database(0), at: time)
        }
        return end.output
    }
}
