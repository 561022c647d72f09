import Causality
import RowGroups
import StateMachines
import TableEngine
import TableItems

extension FuzzTarget {
    /// The programs of tables, on a shard with rows. The samples are those of a write, a new index, reads and a visit.
    static func tableSteps() -> FuzzTarget {
        var small = TableLimits()
        small.shardCount = 1
        let limits = small
        @Sendable func run(_ program: ByteBuffer, on group: inout IdealGroup) -> ByteBuffer? {
            try? group.run(seed: 0) { rows throws(GroupFailure) in
                try TableInterpreter.run(program, on: rows, at: CommonTime(1 << 40), limits: limits)
            }.output
        }
        let (name, key) = (ByteBuffer(string: "p"), KeySchema(partition: KeyAttribute("p", .string)))
        let item = ItemAddress(table: 0, key: ItemKey(partition: name))
        let put = ItemChange(.put, Item([Item.Attribute(name, .string(name))]))
        let grow = TableRequest.edit("t") { old in
            var table = old ?? Table(TableSchema(name: "t", key: key))
            table.schema.indexes.append(IndexSchema(name: "i", key: key, isGlobal: true, projected: nil))
            return table
        }
        let use = TableRequest.perform(tables: ["t"]) { _ in
            [
                .write([(item, put)], name: RequestName(digest: name, .token(content: 1))), .get([item]),
                .page(PageRequest(table: 0, .segment(0, of: 1))),
            ]
        }
        let plane = TablePlane(limits: limits, seed: 0)
        var (groups, seeds) = ([ByteBuffer: IdealGroup](), [ByteBuffer]())
        var events: [TableEvent] = [grow, use, grow, .describe("t", withSizes: true)].map { .requested($0, client: 0) }
        events.append(.visitIsDue(.shard(0)))
        while !events.isEmpty {
            var effects = Effects<TableEffect>()
            plane.receive(events.removeFirst(), at: .zero, into: &effects)
            for case .perform(let request, let group, let call) in effects.takeAll() {
                seeds.append(request.program)
                if let output = run(request.program, on: &groups[group, default: IdealGroup()]) {
                    events.insert(.answered(.done(output), call: call), at: 0)
                }
            }
        }
        return FuzzTarget(seeds: seeds) { [seeds] program in
            var group = IdealGroup()
            for next in seeds + [program] { _ = run(next, on: &group) }
        }
    }
}
