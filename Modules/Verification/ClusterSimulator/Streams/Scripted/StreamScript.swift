import Histories
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Scenes with two nodes on ideal groups, in which a stream begins, is read or ends at an awkward moment.
struct StreamScript {
    private static let refusal: GroupOutcome = .notApplied(GroupFailure(.unavailable, "a fault"))
    /// More than a transaction on two shards takes, or the visit of a shard.
    private static let stepCount: Int = 8

    private let tables: IdealTables
    /// The first one uses the node that makes the visits.
    private let first: StreamUser
    private let second: StreamUser

    /// Returns the first rule that is broken, if any.
    static func run(seed: UInt64) -> Violation? {
        var scenes: [(name: String, play: (StreamScript) throws(Violation) -> Void)] = [
            ("all kinds of writes", { script throws(Violation) in try script.writeInAllWays() }),
            ("a log out of reach", { script throws(Violation) in try script.cutOffLog() }),
            ("clocks and old records", { script throws(Violation) in try script.changeClocks() }),
            ("enabling without a fence", { script throws(Violation) in try script.enableWithoutFence() }),
            ("closing without a fence", { script throws(Violation) in try script.closeWithoutFence() }),
        ]
        for step in 0..<stepCount {
            scenes += [
                ("enabling before step \(step)", { script throws(Violation) in try script.enable(before: step) }),
                ("an iterator before step \(step)", { script throws(Violation) in try script.seek(before: step) }),
                ("closing before step \(step)", { script throws(Violation) in try script.close(before: step) }),
                (
                    "a write before step \(step) of a visit",
                    { script throws(Violation) in try script.write(before: step) }
                ),
            ]
        }
        for scene in scenes {
            do throws(Violation) {
                try scene.play(StreamScript(seed: seed))
            } catch {
                return Violation(error.invariant, "with \(scene.name): \(error.what)")
            }
        }
        return nil
    }

    /// Creates a table with items, which both nodes have in their caches.
    private init(seed: UInt64) throws(Violation) {
        var limits = TableLimits()
        limits.shardCount = 2
        limits.outboxBytes = 1024
        limits.recordAge = 600_000
        if seed.isMultiple(of: 2) { limits.carriedNoteBytes = 0 }
        let tables = IdealTables(limits: limits)
        self.tables = tables
        first = StreamUser(table: ItemName.tables[1]) { tables.perform($0, at: 0) }
        second = StreamUser(table: ItemName.tables[1]) { tables.perform($0, at: 1) }
        try first.edit { $0.expiry = ExpirySchema(attribute: "t") }
        try second.write()
    }

    // MARK: - Scenes

    private func writeInAllWays() throws(Violation) {
        let copy = try begin()
        _ = first.tries(on: 0..<7, mustExist: true)
        for _ in 0..<2 { try first.write(.put(colour: nil, isDoomed: true), to: 0..<2) }
        for _ in 0..<2 { try second.write(.delete, to: 2..<3) }
        tables.wait(.seconds(5))
        try second.write()
        try first.replay(onto: copy)
    }

    private func cutOffLog() throws(Violation) {
        let copy = try begin()
        try withoutLog { () throws(Violation) in
            if (0..<20).allSatisfy({ _ in first.tries() }) {
                throw Violation(.streamsAreBounded, "writes go on although their outboxes are full")
            }
            try first.write(.delete)
        }
        tables.wait(.seconds(5))
        try first.replay(onto: copy)
        try withoutLog { () throws(Violation) in try first.write() }
        try second.write()
        try first.replay(onto: copy)
    }

    private func changeClocks() throws(Violation) {
        let copy = try begin()
        try first.write()
        tables.epoch -= 60_000
        try first.write()
        tables.wait(.seconds(650))
        try first.write()
        try first.replay(onto: copy)
        tables.wait(.seconds(20))
        guard try first.records(of: copy.stream, at: copy.iterator) == nil else {
            throw Violation(.gapsAreTold, "a reader is not told that its next record has expired")
        }
    }

    private func enableWithoutFence() throws(Violation) {
        try refuseFence(of: first.enable)
        tables.intercept = { _, _ in nil }
        if try first.stream().phase != .enabled { tables.wait(.seconds(5)) }
        let copy = try first.copy()
        try second.write()
        try first.replay(onto: copy)
    }

    private func closeWithoutFence() throws(Violation) {
        _ = try begin()
        try second.write()
        try refuseFence(of: first.disable)
        tables.wait(.seconds(5))
        try second.write()
        try checkThatStreamIsClosed()
    }

    private func enable(before step: Int) throws(Violation) {
        let copy = try interrupt({ _ = first.tries() }, before: step) { () throws(Violation) in
            try second.enable()
            return try second.copy()
        }
        try second.replay(onto: copy)
    }

    private func seek(before step: Int) throws(Violation) {
        _ = try begin()
        try second.replay(onto: interrupt({ _ = first.tries() }, before: step, by: second.copy))
    }

    private func close(before step: Int) throws(Violation) {
        let copy = try begin()
        let extent = try interrupt({ _ = first.tries() }, before: step) { () throws(Violation) in
            try second.disable()
            try second.replay(onto: copy)
            return try second.extent()
        }
        guard try second.extent() == extent else { throw Violation(.streamsHaveOneOrder, "records follow the end") }
        try checkThatStreamIsClosed()
    }

    private func write(before step: Int) throws(Violation) {
        let copy = try begin()
        func write() throws(Violation) { try withoutLog { () throws(Violation) in try second.write() } }
        try write()
        try interrupt({ tables.wait(.seconds(5)) }, before: step, by: write)
        tables.wait(.seconds(5))
        try second.replay(onto: copy)
    }

    // MARK: - Their parts

    private func begin() throws(Violation) -> StreamUser.Copy {
        try first.enable()
        return try first.copy()
    }

    /// Lets the second node act before a step of the first one's work, or else after all of them.
    private func interrupt<Value>(
        _ work: () -> Void, before step: Int, by action: @escaping () throws(Violation) -> Value
    )
        throws(Violation) -> Value
    {
        var result: Result<Value, Violation>?
        var count = 0
        tables.intercept = { _, _ in
            count += 1
            if count == step + 1 { result = Result(catching: action) }
            return nil
        }
        work()
        tables.intercept = { _, _ in nil }
        return try (result ?? Result(catching: action)).get()
    }

    private func withoutLog(_ work: () throws(Violation) -> Void) throws(Violation) {
        tables.intercept = { _, group in group == StreamUser.log.name ? Self.refusal : nil }
        try work()
        tables.intercept = { _, _ in nil }
    }

    /// Refuses the first program that an edit sends to the shards, also afterwards.
    private func refuseFence(of edit: () throws(Violation) -> Void) throws(Violation) {
        var fence: ByteBuffer?
        tables.intercept = { request, group in
            if fence == nil, group != TableGroup.catalogue.name { fence = request.program }
            return request.program == fence ? Self.refusal : nil
        }
        try edit()
    }

    private func checkThatStreamIsClosed() throws(Violation) {
        guard try first.stream().phase == .disabled, try first.extent().isClosed else {
            throw Violation(.streamsLeaveNothing, "the stream is not closed")
        }
        for shard in 0..<2 {
            var census: ShardCensus?
            _ = try? tables.groups[TableGroup.shard(shard).name]?.run(seed: 0) { rows throws(GroupFailure) in
                census = try ShardCensus(of: rows)
                return ProgramEnd(ByteBuffer())
            }
            guard census?.streamRows == 0 else {
                throw Violation(.streamsLeaveNothing, "shard \(shard) has notes for a closed stream")
            }
        }
    }
}
