import CommandSupport
import DataExports
import RDBFormat
import StateMachines

/// An RDB file that has been read once, so that nothing of a damaged one is imported.
struct Snapshot {
    /// Begins to read it again.
    let open: () throws -> RDBInput.Source
    let size: Int
    /// The databases that have keys.
    private(set) var databases: Set<Int> = []
    /// The database of the first commands that follow it.
    let streamDatabase: Int

    /// Checks a file. Unless it `isFollowed` by commands, its input has to end with it. A compressed file tells
    /// its `position`, in the bytes that its size counts.
    init(
        size expected: Int?, position: (() -> Int)? = nil, isFollowed: Bool = false, on console: Console,
        open: @escaping () throws -> RDBInput.Source
    )
        throws
    {
        var progress: BulkProgress = BulkProgress(on: console)
        defer { progress.clear() }
        var count: Int = 0
        let source: RDBInput.Source = try open()
        let file: RDBFile = try RDBFile(
            RDBInput {
                let piece: ByteBuffer = try source()
                count += piece.readableBytes
                progress.show(
                    "\(Quantity.bytes(UInt64(count))) checked",
                    part: expected.map { Double(position?() ?? count) / Double($0) })
                return piece
            })
        while let record = try file.next() {
            if case .key(let key) = record, AtomicDatabase.numbers.contains(key.database) {
                databases.insert(key.database)
            }
        }
        (self.open, size, streamDatabase) = (open, file.input.offset, file.streamDatabase)
        guard try isFollowed || file.input.isAtEnd() else {
            throw CommandFailure(
                .no,
                "nothing was imported: more data follows the snapshot at offset \(size). If this is an append-only "
                    + "file, \(AppendOnlyFile.advice)")
        }
        guard isFollowed || !file.isAppendOnlyBase else {
            throw CommandFailure(
                .no,
                "nothing was imported: this is only the base of an append-only file, and lacks the later changes. To "
                    + "get all of the folder, \(AppendOnlyFile.advice)")
        }
    }

    /// Checks a file or a pipe, of which no line has been read.
    init(of file: LineFile, on console: Console) throws {
        let pieces: RDBInput.Source = { ByteBuffer(bytes: try file.nextBytes()) }
        if let size = file.size {
            let open: () -> RDBInput.Source = {
                file.rewind()
                return pieces
            }
            try self.init(size: size, position: { file.readByteCount }, on: console, open: open)
        } else {
            let spool: Spool = Spool(on: console)
            try spool.append(all: pieces)
            try self.init(in: spool, on: console)
        }
    }

    /// Checks all that a spool has.
    init(in spool: Spool, on console: Console) throws {
        spool.finish()
        try self.init(size: spool.count, on: console) { spool.source() }
    }

    static func begins(_ file: LineFile) throws(CommandFailure) -> Bool {
        let start: ArraySlice<UInt8> = try file.peek()
        return RDBFile.signatures.contains { start.starts(with: "\($0)0".utf8) }
    }
}
