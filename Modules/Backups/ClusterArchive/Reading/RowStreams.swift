import GroupSnapshots
import StateMachines

/// Rows and removals in the order of their keys, each key once.
protocol RowStream: AnyObject {
    /// Gives the next batch, which is empty only at the end.
    func read(then next: @escaping ArchiveCompletion<[ChangedRow]>)
}

/// The rows of blocks that follow each other in the order of their keys.
final class StoredRows: RowStream {
    private let blocks: BlockQueue
    private let scheduler: any Scheduler
    private let title: String
    private var lastKey: ByteBuffer?
    private(set) var readBytes: Int = 0

    init(_ files: [DataFile], of title: String, from source: FileSource) {
        self.title = title
        scheduler = source.scheduler
        blocks = BlockQueue(source)
        files.forEach(blocks.add)
    }

    func read(then next: @escaping ArchiveCompletion<[ChangedRow]>) {
        guard !blocks.isEmpty else { return scheduler.complete(next, with: .success([])) }
        blocks.take { [self] entry, result in
            if case .success(let block) = result {
                guard lastKey?.precedes(block.firstKey) ?? true else { return next(.failure(.brokenBase(of: title))) }
                lastKey = block.lastKey
                readBytes += entry.storedBytes
            }
            next(result.map(\.rows))
        }
    }
}

/// Rows that are in memory.
final class BufferedRows: RowStream {
    private let source: FileSource
    private var rest: ArraySlice<ChangedRow>

    init(_ buffer: RowBuffer, source: FileSource) {
        self.source = source
        rest = buffer.sorted()[...]
    }

    func read(then next: @escaping ArchiveCompletion<[ChangedRow]>) {
        source.scheduler.complete(next, with: .success(batch(of: source.limits.blockBytes) { rest.popFirst() }))
    }
}

/// The rows of two streams. If both have a key, the upper one wins.
final class OverlaidRows: RowStream {
    private final class Side {
        let stream: any RowStream
        var rows: ArraySlice<ChangedRow> = []
        var hasEnded: Bool = false

        init(_ stream: any RowStream) { self.stream = stream }

        var needsRows: Bool { rows.isEmpty && !hasEnded }
    }

    private let lower: Side
    private let upper: Side
    private let source: FileSource

    private init(_ upper: any RowStream, over lower: any RowStream, source: FileSource) {
        self.lower = Side(lower)
        self.upper = Side(upper)
        self.source = source
    }

    /// Merges at least one stream, in a balanced tree. A later stream wins.
    static func merging(_ streams: ArraySlice<any RowStream>, source: FileSource) -> any RowStream {
        let middle = streams.startIndex + streams.count / 2
        guard streams.count > 1 else { return streams[middle] }
        let upper = merging(streams[middle...], source: source)
        return OverlaidRows(upper, over: merging(streams[..<middle], source: source), source: source)
    }

    func read(then next: @escaping ArchiveCompletion<[ChangedRow]>) {
        guard let side = [lower, upper].first(where: \.needsRows) else {
            return source.scheduler.complete(next, with: .success(batch(of: source.limits.blockBytes, from: nextRow)))
        }
        let refill: ArchiveCompletion<[ChangedRow]> = unlessFailed(next) { rows in
            side.rows = rows[...]
            side.hasEnded = rows.isEmpty
            self.read(then: next)
        }
        side.stream.read(then: refill)
    }

    private func nextRow() -> ChangedRow? {
        guard !lower.needsRows, !upper.needsRows else { return nil }
        guard let above = upper.rows.first, lower.rows.first?.key.precedes(above.key) != true else {
            return lower.rows.popFirst()
        }
        if lower.rows.first?.key == above.key { lower.rows = lower.rows.dropFirst() }
        return upper.rows.popFirst()
    }
}

private func batch(of byteLimit: Int, from nextRow: () -> ChangedRow?) -> [ChangedRow] {
    var rows: [ChangedRow] = []
    var footprint = 0
    while footprint < byteLimit, let row = nextRow() {
        rows.append(row)
        footprint += row.footprint
    }
    return rows
}
