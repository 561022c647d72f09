import Causality
import GroupSnapshots
import IdealComponents
import KeyQueries
import Ring
import RowGroups
import StateMachines
import TableEngine
import TableItems
import Testing

@testable import ClusterArchive

/// An ideal cluster that remembers all of its states. Its parts are `tokens`, `keys`, `db`, and tables.
final class ArchivedCluster: ArchiverPort {
    typealias State = [String: [String: String]]

    static let database = ByteBuffer(string: "db")

    var ownerCount: Int = 3
    var condition = ClusterCondition(role: .ordinary)
    let scheduler: IdealScheduler
    let groups: IdealGroups
    let keys: IdealKeys = IdealKeys()
    let logbook: Logbook
    let bucket: MemoryBucket
    var settings: ArchiverSettings
    var queryTime: Duration = .milliseconds(3)
    private(set) var tokens: ByteBuffer?
    private(set) var breaks: Int = 0
    private(set) var state: State = ["tokens": [:], "keys": [:], "db": [:]] {
        didSet { history.append((scheduler.time.wall, state)) }
    }
    private var history: [(time: UInt64, state: State)] = []
    private var beginnings: [Int: UInt64] = [:]
    private var archivers: [Archiver] = []

    init(seed: UInt64 = 1, isEmpty: Bool = false) throws {
        var limits = TableLimits()
        limits.shardCount = 2
        scheduler = IdealScheduler(seed: seed)
        groups = IdealGroups(on: scheduler, limits: limits)
        let interpreter: GroupInterpreter = { program, rows throws(GroupFailure) in
            if let end = try ScrubProgram.run(program, on: rows) { return end }
            return try LogbookProgram.run(program, on: rows)
        }
        groups.interpreters[Logbook.group] = interpreter
        logbook = Logbook(groups: groups, scheduler: scheduler)
        bucket = MemoryBucket(scheduler: scheduler)
        settings = ArchiverSettings(
            place: "/a", nodeName: "n1", clusterID: seed, clusterName: "shop", databases: [Self.database],
            databaseRows: [.all])
        settings.limits = .tiny
        settings.interval = .seconds(1)
        history.append((scheduler.time.wall, state))
        if isEmpty { return }
        try create("orders")
        try write("0")
    }

    func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
        groups.perform(request, on: group, then: next)
    }

    func perform(_ query: KeyQuery, then next: @escaping (QueryAnswer) -> Void) {
        scheduler.after(queryTime) { next(self.keys.answer(query)) }
    }

    func observe(_ event: ArchiverEvent) {
        if case .broke = event { breaks += 1 }
        guard case .published(let point, let began, _) = event else { return }
        beginnings[point.number] = scheduler.epoch + UInt64(began.nanoseconds / 1_000_000)
    }

    // MARK: - Operating

    var files: [String: ByteBuffer] {
        get { bucket.store.files }
        set { bucket.store.files = newValue }
    }

    func names(in folder: String) -> [String] { files.keys.filter { $0.hasPrefix(folder) }.sorted() }

    /// Starts an archiver with the present settings, and gives it three seconds.
    @discardableResult
    func start(as role: Archiver.Role = .active) -> Archiver {
        let archiver = Archiver(settings, node: self, bucket: bucket, scheduler: scheduler)
        archiver.role = role
        archivers.append(archiver)
        run(3)
        return archiver
    }

    func stop() {
        for archiver in exchange(&archivers, with: []) { archiver.role = .off }
        run(2)
    }

    func run(_ seconds: Int) { scheduler.run(for: .seconds(seconds)) }

    func wait<Value>(_ job: (@escaping ArchiveCompletion<Value>) -> Void) throws -> Value {
        try scheduler.result(of: job).get()
    }

    func report() throws -> LogbookReport { try wait(logbook.report) }

    func adopt() throws {
        try wait { logbook.orderAdoption(of: settings.place, then: $0) }
        run(8)
    }

    /// Fails some requests to groups.
    func fail(as kind: GroupFailure.Kind, if isHit: @escaping (_ program: [UInt8], _ group: ByteBuffer) -> Bool) {
        groups.intercept = { request, group in
            isHit(Array(request.program.readableBytesView), group) ? .notApplied(GroupFailure(kind, "a fault")) : nil
        }
    }

    /// Fails the calls of the bucket that a test selects.
    func failBucket(if isHit: @escaping (MemoryBucket.Call) -> Bool) {
        bucket.fate = { isHit($0) ? .fails(after: .milliseconds(5), effectAfter: nil) : .succeeds(after: .zero) }
    }

    func heal() {
        groups.intercept = { _, _ in nil }
        failBucket { _ in false }
        keys.silentMembers = 0
    }

    func dropPins(of group: ByteBuffer) throws {
        _ = try groups.tables.groups[group, default: IdealGroup()].run(seed: 1) { rows throws(GroupFailure) in
            for pin in rows.snapshotPins { try rows.release(pin.id) }
            return ProgramEnd(ByteBuffer())
        }
    }

    // MARK: - Writing

    func create(_ name: String) throws {
        _ = try groups.tables.perform(.edit(name) { _ in ArchivedCluster.table(name) }).get()
        state[name] = [:]
    }

    func drop(_ name: String) throws {
        let deletion = TableRequest.edit(name) { old in
            var table = old ?? ArchivedCluster.table(name)
            table.isDeleting = true
            return table
        }
        _ = try groups.tables.perform(deletion).get()
        groups.tables.wait(.seconds(5))
        state[name] = nil
    }

    func id(of name: String) throws -> UInt64 {
        let answer = try groups.tables.perform(.describe(name, withSizes: false)).get()
        guard case .table(let table, _) = answer else { throw GroupFailure(.invalid, "\(answer)") }
        return table.schema.id
    }

    /// Sets some keys in each part.
    func write(_ value: String?, to keys: Range<Int> = 0..<3) throws {
        for part in state.keys.sorted() {
            for key in keys { try set("\(key)", to: value, in: part) }
        }
    }

    /// Writes once a second.
    func work(for seconds: Int) throws {
        for _ in 0..<seconds {
            try write("\(scheduler.now)", to: 0..<1)
            run(1)
        }
    }

    func set(_ key: String, to value: String?, in part: String) throws {
        switch part {
        case "tokens": tokens = value.map { ByteBuffer(string: $0) }
        case "keys": keys.set(key, to: value)
        case "db": try groups.apply(ChangedRow(key, value), to: Self.database)
        default: _ = try groups.tables.perform(Self.setting(key, to: value, in: part)).get()
        }
        state[part, default: [:]][part == "tokens" ? part : key] = value
    }

    private static func table(_ name: String) -> Table {
        Table(TableSchema(name: name, key: KeySchema(partition: KeyAttribute("p", .string)), indexes: []))
    }

    private static func setting(_ key: String, to value: String?, in table: String) -> TableRequest {
        .perform(tables: [table]) { tables throws(TableError) in
            var attributes = [Item.Attribute(ByteBuffer(string: "p"), .string(ByteBuffer(string: key)))]
            if let value {
                attributes.append(Item.Attribute(ByteBuffer(string: "v"), .string(ByteBuffer(string: value))))
            }
            let change = ItemChange(value == nil ? .delete : .put, Item(attributes))
            let address = ItemAddress(table: 0, key: try change.key(in: tables[0].schema))
            return [.write([(address, change)], name: nil)]
        }
    }

    // MARK: - Judging

    /// Opens a copy of the archive, which no archiver changes.
    func open() throws -> ArchiveReader {
        let copy = MemoryBucket(scheduler: scheduler)
        copy.store.files = files
        return try wait { ArchiveReader.open(copy, cipher: settings.cipher, scheduler: scheduler, then: $0) }
    }

    /// Returns the parts that can be restored at a point, by default the newest.
    func restore(_ number: Int? = nil, only id: PartID? = nil, from opened: ArchiveReader? = nil) throws -> State {
        let archive = try opened ?? open()
        let point = number ?? archive.index.points.last?.number ?? 1
        let manifest = try wait { archive.manifest(of: point, then: $0) }
        let parts = manifest.parts.filter { $0.isRestorable && (id == nil || $0.id == id) }
        let reader = PointReader(manifest, in: archive, scratch: MemoryBucket(scheduler: scheduler))
        let selections = parts.map { PartSelection($0.id) }
        let readers = try wait { reader.prepare(selections, then: $0) }
        let names: [PartID: String] = [.tokens: "tokens", .keys: "keys", .database(0): "db"]
        var found: State = [:]
        for (part, source) in zip(parts, readers) {
            var rows: [(String, String)] = []
            while case let batch = try wait(source.read), !batch.isEmpty {
                rows += try batch.map { try Self.decode($0, of: part.id) }
            }
            found[names[part.id] ?? part.name] = Dictionary(uniqueKeysWithValues: rows)
        }
        return found
    }

    /// Expects a sound archive, each of whose points has what the cluster had between its beginning and its time.
    func judgePoints(sourceLocation: SourceLocation = #_sourceLocation) throws {
        let archive = try open()
        let verdict = try wait(ArchiveVerification(of: archive).run)
        #expect(verdict == ArchiveVerdict(), sourceLocation: sourceLocation)
        #expect(bucket.store.overwritten == [], sourceLocation: sourceLocation)
        var previous: UInt64 = 0
        for point in archive.index.points {
            let began = beginnings[point.number] ?? previous
            previous = point.time
            let first = history.lastIndex { $0.time < began } ?? 0
            let states = history[first...].filter { $0.time <= point.time }.map(\.state)
            let found = try restore(point.number, from: archive)
            let fits = Self.fits(found, states, isWhole: point.isWhole)
            #expect(fits, "\(point) has \(found), and the cluster \(states.suffix(1))", sourceLocation: sourceLocation)
        }
    }

    /// Also expects the newest point to have the present state.
    func judge(sourceLocation: SourceLocation = #_sourceLocation) throws {
        try judgePoints(sourceLocation: sourceLocation)
        #expect(try restore() == state, sourceLocation: sourceLocation)
        #expect(try report().problem == nil, sourceLocation: sourceLocation)
    }

    /// The groups must be of one state, and each other row of any.
    private static func fits(_ found: State, _ states: [State], isWhole: Bool) -> Bool {
        var grouped = found
        for part in ["tokens", "keys"] {
            guard let rows = grouped.removeValue(forKey: part) else { continue }
            let versions = states.compactMap { $0[part] }
            let keys = Set(rows.keys).union(versions.flatMap(\.keys))
            guard keys.allSatisfy({ key in versions.contains { $0[key] == rows[key] } }) else { return false }
        }
        return states.contains { state in
            grouped.allSatisfy { state[$0.key] == $0.value } && (!isWhole || state.count == found.count)
        }
    }

    private static func decode(_ row: ChangedRow, of part: PartID) throws -> (String, String) {
        var value = try #require(row.value)
        switch part {
        case .tokens, .database:
            return (String(buffer: row.key), String(buffer: value))
        case .keys:
            guard case .value(let bytes, _)? = try Object(decoding: &value).siblings.first?.content else { break }
            return (String(buffer: row.key), String(buffer: bytes))
        case .table:
            let item = try Item(packed: value)
            guard case .string(let key)? = item["p"], case .string(let bytes)? = item["v"] else { break }
            return (String(buffer: key), String(buffer: bytes))
        }
        throw ArchiveFailure(.invalid, "\(row) is not a row of \(part)")
    }
}
