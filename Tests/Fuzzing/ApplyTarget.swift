import ClusterArchive
import DynamoProtocol
import GroupSnapshots
import Standby
import StateMachines
import TableEngine
import TableItems

extension FuzzTarget {
    /// The requests of backups, restores and followers, and their answers.
    static func applying() -> FuzzTarget {
        let table = Table(TableSchema(name: "orders", key: KeySchema(partition: KeyAttribute("p", .string))))
        let name = DraftName(table: "orders", id: 1)
        let rows = [ChangedRow(key: ByteBuffer(string: "row"), value: Item().packed)]
        var record = StandbyRecord(archive: 1, place: "archive")
        record.begin(StandbyRecord.Point(number: 2, time: 3))
        let requests: [ApplyRequest] = [
            .draft(.begin(table)), .draft(.load(name, [Item().packed])), .swapRecord(old: record, new: record),
            .follow(.changeTable(table, rows), pass: 2), .follow(.database(0, .write(rows, draft: 1)), pass: 2),
        ]
        let answers: [ApplyAnswer] = [.record(record), .table(table), .failed(ApplyFailure(.full, "full"))]
        return FuzzTarget(oneOf: [
            FuzzTarget(
                [ReaderRequest(.take(claim: 1), of: "orders")], isUnique: false,
                decode: { try ReaderRequest(packed: $0) }, encode: { $0.encode(into: &$1) }),
            FuzzTarget(
                [ReaderAnswer.refused("reason")], isUnique: false, decode: { try ReaderAnswer(packed: $0) },
                encode: { $0.encode(into: &$1) }),
            FuzzTarget(
                requests, isUnique: false, decode: { try ApplyRequest(packed: $0) }, encode: { $0.encode(into: &$1) },
                use: { request in
                    if case .draft(.begin(let table)) = request { try? DraftRules.check(table) }
                }),
            FuzzTarget(
                answers, isUnique: false, decode: { try ApplyAnswer(packed: $0) }, encode: { $0.encode(into: &$1) }),
        ])
    }
}
