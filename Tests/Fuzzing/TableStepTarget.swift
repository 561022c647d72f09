import Causality
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import TableItems

extension FuzzTarget {
    /// The programs of tables, on a group with rows. The samples are those of the life of a table and its stream.
    static func tableSteps() throws -> FuzzTarget {
        var small = TableLimits()
        small.shardCount = 1
        let limits = small
        @Sendable func run(_ program: ByteBuffer, on group: inout IdealGroup, day: UInt64 = 0) -> ByteBuffer? {
            try? group.run(seed: 0) { rows throws(GroupFailure) in
                try TableInterpreter.run(program, on: rows, at: CommonTime(1 << 40 + day * 86_400_000), limits: limits)
            }.output
        }
        let (name, key) = (ByteBuffer(string: "p"), KeySchema(partition: KeyAttribute("p", .string)))
        let item = ItemAddress(table: 0, key: ItemKey(partition: name))
        let put = ItemChange(.put, Item([Item.Attribute(name, .string(name))]))
        let grow = TableRequest.edit("t") { old in
            var table = old ?? Table(TableSchema(name: "t", key: key))
            table.schema.indexes.append(IndexSchema(name: "i", key: key, isGlobal: true, projected: nil))
            if old == nil { table.schema.stream = StreamSchema(.newAndOldImages) }
            return table
        }
        let use = TableRequest.perform(tables: ["t"]) { _ in
            [
                .write([(item, put)], name: RequestName(digest: name, .token(content: 1))), .get([item]),
                .page(PageRequest(table: 0, .segment(0, of: 1))),
            ]
        }
        let drop = TableRequest.edit("t") { old in
            var table = old ?? Table(TableSchema(name: "t", key: key))
            table.isDeleting = true
            return table
        }
        let tables = IdealTables(limits: limits)
        var (seeds, day): ([ByteBuffer], UInt64) = ([], 0)
        tables.intercept = { [unowned tables] request, group in
            seeds.append(request.program)
            return run(request.program, on: &tables.groups[group, default: IdealGroup()], day: day).map { .done($0) }
        }
        for request in [grow, use, grow] { _ = tables.perform(request) }
        let setup = seeds
        for request in try streamRequests(in: tables) + [.describe("t", withSizes: true), drop] {
            _ = try tables.perform(request).get()
        }
        for _ in 0..<4 {
            tables.wait(.seconds(86_400))
            day += 1
        }
        // The steps that only follow faults begin as their numbers, with fields of zeros.
        seeds += (0..<64).map { ByteBuffer(repeating: 0, count: 9).after($0) }
        return FuzzTarget(seeds: seeds) { program in
            var group = IdealGroup()
            for next in setup + [program] { _ = run(next, on: &group) }
        }
    }

    private static func streamRequests(in tables: IdealTables) throws -> [TableRequest] {
        guard case .stream(.streams(let streams)) = try tables.perform(.stream(.list(table: "t"))).get(),
            let name = streams.first?.name,
            case .stream(.iterator(let oldest)) = try tables.perform(.stream(.seek(name, .oldest))).get()
        else { fatalError("the sample does not have a stream") }
        let requests: [StreamRequest] = [
            .seek(name, .latest), .seek(name, .time(1)), .read(name, oldest, limit: 1), .measure(table: nil),
            .swapCheckpoint(table: "t", name: "c", old: nil, new: ByteBuffer(string: "c")),
            .listCheckpoints(table: "t"),
            .purge(table: "t"),
        ]
        return requests.map { .stream($0) }
    }
}
