import DequeModule
import GroupSnapshots
import StateMachines

/// Blocks that are fetched ahead, neighbours by one read, and decoded one at a time.
final class BlockQueue {
    private let source: FileSource
    private let fetches: FetchQueue
    /// The blocks that were not taken yet, each with the offset at which its read begins.
    private var blocks: Deque<(entry: BlockEntry, file: String, readOffset: Int)> = []
    private var read: Result<ByteBuffer, ArchiveFailure> = .success(ByteBuffer())

    init(_ source: FileSource) {
        self.source = source
        fetches = FetchQueue(source)
    }

    var isEmpty: Bool { blocks.isEmpty }

    func add(_ file: DataFile) {
        let name = file.name
        var rest = file.blocks[...]
        while let first = rest.first {
            var end = first.offset
            while let entry = rest.first, entry.offset - end <= source.limits.gapBytes {
                blocks.append((rest.removeFirst(), name, first.offset))
                end = entry.end
            }
            fetches.add(name, range: first.offset..<end)
        }
    }

    /// Gives the oldest block, which has to exist. The later ones can be taken also if it fails.
    func take(then next: @escaping (BlockEntry, Result<RowBlock, ArchiveFailure>) -> Void) {
        let block = blocks.removeFirst()
        let decode: ArchiveCompletion<ByteBuffer> = { [self] result in
            read = result
            next(block.entry, result.flatMap { self.decode(block.entry, of: block.file, in: $0, at: block.readOffset) })
        }
        guard block.entry.offset == block.readOffset else { return source.scheduler.complete(decode, with: read) }
        fetches.take(then: decode)
    }

    private func decode(
        _ entry: BlockEntry, of file: String, in bytes: ByteBuffer, at readOffset: Int
    ) -> Result<RowBlock, ArchiveFailure> {
        let start = bytes.readerIndex + entry.offset - readOffset
        guard let envelope = bytes.getSlice(at: start, length: entry.storedBytes) else {
            return .failure(.damagedFile(file, .truncated("block")))
        }
        return Result { () throws(ArchiveFailure) in
            try source.codec.decode(envelope, at: entry.offset, of: file, by: entry.block(in:))
        }
    }
}
