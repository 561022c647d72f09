import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// A node's way to the catalogue, with the tables that it has read at the latest version.
final class Catalogue {
    /// The backfills that run at a time. A later visit begins the others.
    private static let backfillLimit: Int = 64
    static let mixedShardings: TableFailure = .notApplied(
        GroupFailure(.damaged, "the catalogue has lost one of these tables: run toystore repair --accept-loss"))

    let calls: Calls
    private var hasReportedShards: Bool = false
    /// A version that all shards are known to have.
    private var fencedVersion: Int = 0
    /// None of these is iterated.
    private var awaitingFence: [Int: [Completion<Done>]] = [:]
    private var cache: (version: Int, tables: [String: Table]) = (0, [:])
    /// The names of the cached tables, by their spaces.
    private var names: [UInt64: String] = [:]
    private var building: Set<[UInt64]> = []
    /// Each table's last backfill if that has failed, with the entry that it has left. Any progress changes that entry.
    private var stalls: [String: (table: Table, setback: Setback)] = [:]

    init(_ calls: Calls) {
        self.calls = calls
    }

    func cached(_ names: [String]) -> Excerpt? {
        let tables: [Table] = names.compactMap { cache.tables[$0] }
        return cache.version == calls.latestVersion && tables.count == names.count
            ? Excerpt(version: cache.version, tables: tables) : nil
    }

    /// Returns the step that finds some of the tables with these spaces. Unless it has their names, it reads all.
    func search(for spaces: [UInt64]) -> LookUp {
        var wanted: [String] = spaces.compactMap { names[$0] }
        guard wanted.count == spaces.count else { return LookUp(spaces: spaces) }
        if wanted.count > LookUp.searchLimit { wanted.shuffle(using: &calls.generator) }
        return LookUp(names: Array(wanted.distinct.prefix(LookUp.searchLimit)))
    }

    /// Returns the sharding of some tables. They can differ only if the catalogue has gone back to before the first.
    func sharding(of tables: [Table]) -> Sharding? {
        if PlantedBug.nodeUsesOwnShardCount.isPlanted { return Sharding(count: calls.limits.shardCount) }
        let first = tables.first?.schema.sharding ?? .standard
        return tables.allSatisfy { $0.schema.sharding == first } ? first : nil
    }

    func lookUp(_ wanted: LookUp, then next: @escaping Completion<Excerpt>) {
        var step: LookUp = wanted
        step.leastVersion = calls.latestVersion
        calls.send(step, to: .catalogue) { result in
            if case .success(let excerpt) = result { self.remember(excerpt) }
            next(result)
        }
    }

    /// Looks up tables for the use of their items. If one is arriving, a node with an old cache could still use its
    /// predecessor. So this first makes all shards refuse that node.
    func open(_ names: [String], then next: @escaping Completion<Excerpt>) {
        lookUp(LookUp(names: names)) { [self] result in
            guard case .success(let excerpt) = result, let arriving = excerpt.tables.first(where: \.isArriving),
                !PlantedBug.arrivingTableIsUsed.isPlanted
            else { return next(result) }
            raiseShards(of: arriving.schema.sharding, to: excerpt.version) { next($0.map { _ in excerpt }) }
        }
    }

    /// Sends one fence for all requests that need it.
    private func raiseShards(of sharding: Sharding, to version: Int, then next: @escaping Completion<Done>) {
        guard version > fencedVersion else { return next(.success(Done())) }
        awaitingFence[version, default: []].append(next)
        guard awaitingFence[version]?.count == 1 else { return }
        Fence(version: version, dropped: []).spread(over: sharding, through: calls) { [self] result in
            if case .success = result { fencedVersion = max(fencedVersion, version) }
            for next in awaitingFence.removeValue(forKey: version) ?? [] {
                next(result.map { _ in Done() }.mapError(\.withoutEffect))
            }
        }
    }

    /// Drops the functions, which refer to this object.
    func abandon() { awaitingFence = [:] }

    /// Swaps an entry, and passes `nil` if that has changed.
    func replace(_ name: String, _ old: Table, by new: Table?, then next: @escaping Completion<Excerpt?>) {
        calls.send(ReplaceTable(name: name, old: old, new: new), to: .catalogue) { result in
            guard let answer = result.value(else: next) else { return }
            guard case .replaced(let excerpt) = answer else { return next(.success(nil)) }
            self.remember(excerpt)
            next(.success(excerpt))
        }
    }

    func describe(_ name: String, withSizes: Bool, then next: @escaping Completion<TableAnswer>) {
        lookUp(LookUp(names: [name])) { [calls] result in
            guard let excerpt = result.value(else: next) else { return }
            guard let table = excerpt.tables.first else { return next(.failure(.failed(.notFound(table: name)))) }
            guard withSizes else { return next(.success(.table(table, sizes: nil))) }
            let step: Measure = Measure(spaces: [table.schema.id] + table.schema.indexes.map(\.id))
            gatherAll(table.schema.sharding.shards) {
                step.send(to: $0, by: calls, then: $1)
            } then: { result in
                let sums: [TableSize]? = try? result.get().reduce(step.spaces.map { _ in TableSize() }) { sums, sizes in
                    zip(sums, sizes).map { $0.adding($1) }
                }
                next(.success(.table(table, sizes: sums?.count == step.spaces.count ? sums : nil)))
            }
        }
    }

    /// Brings a table's fence to all shards, and then begins to build its new indexes. Several nodes may do so at once.
    func complete(_ table: Table, at version: Int, then next: @escaping Ending) {
        guard let fence = table.fence else {
            if !table.building.isEmpty, building.count < Self.backfillLimit, building.insert(table.building).inserted {
                Backfill(of: table, at: version, in: self) { last, setback in
                    self.building.remove(table.building)
                    if self.stalls.count > Table.countLimit { self.stalls = [:] }
                    self.stalls[last.schema.name] = setback.map { (table: last, setback: $0) }
                }.run()
            }
            let stall = stalls[table.schema.name]
            return next(stall?.table == table ? stall?.setback : nil)
        }
        let finish: Ending = { [self] setback in
            guard setback == nil else { return next(setback) }
            var fenced: Table = table
            fenced.fence = nil
            fenced.isArriving = false
            replace(table.schema.name, table, by: table.isDeleting ? nil : fenced) { [self] result in
                guard case .success(let excerpt?) = result, !table.isDeleting else { return next(result.setback) }
                complete(fenced, at: excerpt.version, then: next)
            }
        }
        let sharding = table.schema.sharding
        if table.isDeleting { return fence.spreadDespiteLoss(over: sharding, through: calls) { finish($0.setback) } }
        fence.spread(over: sharding, through: calls) { [calls] result in
            guard case .success = result, let stream = table.openStream else { return finish(result.setback) }
            StreamBarrier(stream: stream.id, sharding: sharding, calls: calls).settleWriters(of: table.schema.id) {
                finish($0.setback)
            }
        }
    }

    func remember(_ excerpt: Excerpt) {
        if !hasReportedShards, let count = excerpt.tables.first?.shardCount, count != calls.limits.shardCount {
            hasReportedShards = true
            calls.effects.append(.reportShards(count: count, setting: calls.limits.shardCount))
        }
        calls.latestVersion = max(calls.latestVersion, excerpt.version)
        if excerpt.version > cache.version { (cache, names) = ((excerpt.version, [:]), [:]) }
        for var table in excerpt.tables where excerpt.version == cache.version && table.hasItems && !table.isArriving {
            table.settings = table.settings.detached
            cache.tables[table.schema.name] = table
            for space in table.spaces { names[space] = table.schema.name }
        }
    }
}
