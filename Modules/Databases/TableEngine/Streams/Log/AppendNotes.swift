import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Adds notes to a log, and returns the mark of each run's shard. Anybody may send it, any number of times.
struct AppendNotes: Step {
    struct Run {
        let shard: Int
        let start: UInt64
        let notes: [ByteBuffer]
    }

    static let kind: StepKind = .appendNotes
    static let isRead: Bool = false

    let stream: UInt64
    let runs: [Run]

    func run(in context: StepContext) throws(GroupFailure) -> [UInt64] {
        var log = try StreamLog.of(stream, in: context)
        let before = log.extent
        for run in runs { try log.append(run, in: context) }
        if log.extent != before {
            // Deletes would not free a full disk if their records took the place of their items.
            let excess = log.extent.byteCount - min(context.limits.keptRecordBytes, log.extent.byteCount)
            if context.rows.isStoreFull, excess > 0, !PlantedBug.recordsKeepDiskFull.isPlanted {
                try log.free(min(2 &* (log.extent.end &- before.end), excess), in: context)
            }
            try log.store(in: context)
        }
        return runs.map { log.mark(of: $0.shard) }
    }
}

extension AppendNotes {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), runs: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, runs) }
}

extension AppendNotes.Run: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(shard: buffer.unpack(), start: buffer.unpack(), notes: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(shard, start, notes) }
}
