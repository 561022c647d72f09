import Hashing
import StateMachines
import Synchronization

/// The format of the file that keeps the index across a restart: a header, and blocks of entries sorted by token.
enum CheckpointFormat {
    static let magic: UInt64 = 0x746f_7969_6e64_6578  // "toyindex"
    /// Version 1 did not have the states of values.
    static let version: UInt32 = 2
    static let headerByteCount = 32
    static let blockHeaderByteCount = 16
    static let entryByteCount = 8 + Slot.encodedByteCount
    /// The value in place of a space that marks the block of expiry times. The next constant is the size of its
    /// entries.
    static let endsBlock: UInt8 = 0xff
    static let endByteCount = 16
    /// The maximum number of entries in a block: 64 KiB.
    static let blockEntryLimit = 1820

    static func header(number: UInt32, count: Int) -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(magic, version, number, UInt64(count))
        bytes.writeInteger(Checksum.of(bytes, seed: 0))
        return bytes
    }

    /// Returns the approximate size of a checkpoint with this number of entries.
    static func byteCount(entries: Int) -> Int {
        headerByteCount + entries * entryByteCount + (entries / blockEntryLimit + 3) * blockHeaderByteCount
    }

    /// Returns the version and the number of entries in a header, or `nil` if it is not a valid header of this
    /// checkpoint.
    static func contents(of header: ByteBuffer, number: UInt32) -> (version: UInt32, count: Int)? {
        var bytes = header
        guard
            let checked = bytes.getSlice(at: bytes.readerIndex, length: headerByteCount - 8),
            let fields = bytes.readMultipleIntegers(as: (UInt64, UInt32, UInt32, UInt64, UInt64).self),
            fields.0 == magic, (1...version).contains(fields.1), fields.2 == number,
            fields.4 == Checksum.of(checked, seed: 0), let count = Int(exactly: fields.3)
        else { return nil }
        return (fields.1, count)
    }

    /// Returns the check of a block, which depends on its position.
    static func check(_ entries: ByteBuffer, space: UInt8, number: UInt32, block: Int) -> UInt64 {
        Checksum.of(entries, seed: UInt64(number) << 32 ^ UInt64(block) << 2 ^ UInt64(space))
    }
}

extension LogEngine {
    /// Writes the index to disk (``StorageEngine/checkpoint()``).
    public func checkpoint() throws(StorageFailure) {
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            try writer.checkWritable()
            try rewriteUnsyncedTails(&writer)
            try replaceCheckpoint(&writer)
        }
    }

    /// Replaces the checkpoint if the index has lost a tenth of its entries since, to give their space back.
    func shrinkCheckpoint(_ writer: inout Writer) throws(StorageFailure) {
        let gone = writer.checkpointEntryCount - catalog.withLock { $0.entryCount }
        guard gone * 10 > writer.checkpointEntryCount,
            gone * CheckpointFormat.entryByteCount >= configuration.idleGarbageByteCount
        else { return }
        // After a failure, the next regular checkpoint is soon enough.
        writer.checkpointEntryCount = 0
        do throws(StorageFailure) {
            try replaceCheckpoint(&writer)
        } catch .full {
            // The old one stays valid.
        }
    }

    private func replaceCheckpoint(_ writer: inout Writer) throws(StorageFailure) {
        try syncActive(&writer)
        try writeCheckpoint(&writer)
        try saveManifest(&writer)
        removeOldCheckpoints(writer)
    }

    /// Writes the index to a new file, which becomes valid with the next manifest. The records in the index must be
    /// durable.
    func writeCheckpoint(_ writer: inout Writer) throws(StorageFailure) {
        guard !catalog.withLock({ $0.needsReplay || $0.segments.contains { $0.isUnreadable } }) else {
            // The index may lack records that could not be read. The next start has to read the log again.
            writer.checkpoint = nil
            return
        }
        let count = catalog.withLock { $0.entryCount }
        if reserve.byteCount > 0, let free = freeSpace(&writer) {
            // A checkpoint only saves time, so it must not use the space that deletes and compaction need.
            guard free - CheckpointFormat.byteCount(entries: count) >= reserve.floor(for: .delete) else { throw .full }
        }
        let number = writer.nextCheckpoint
        let name = path(FileName.checkpoint(number))
        let file = try fileSystem.createFresh(name)
        writer.nextCheckpoint += 1
        do {
            var offset = CheckpointFormat.headerByteCount
            try file.write([CheckpointFormat.header(number: number, count: count)], at: 0)
            var block = 0
            for space in Space.allCases {
                var cursor: ScanCursor?
                while let bytes = self.block(block, of: space, number: number, after: &cursor) {
                    try file.write([bytes], at: offset)
                    offset += bytes.readableBytes
                    block += 1
                }
            }
            try file.write([ends(number: number, block: block)], at: offset)
            try file.dataSync()
            try fileSystem.syncDirectory(directory)
        } catch {
            try? fileSystem.unlink(name)
            throw error
        }
        writer.checkpoint = Manifest.Checkpoint(
            number: number, segment: writer.active?.number ?? writer.nextSegment,
            offset: UInt64(writer.active?.end ?? 0))
        writer.checkpointEntryCount = count
    }

    private func block(_ block: Int, of space: Space, number: UInt32, after cursor: inout ScanCursor?) -> ByteBuffer? {
        var entries = ByteBuffer()
        var count = 0
        var last = cursor
        entries.writeFields(byteLimit: CheckpointFormat.blockEntryLimit * CheckpointFormat.entryByteCount) { writer in
            catalog.withLock { catalog in
                catalog[space].walk(from: 0, after: cursor, through: .max) { token, slot in
                    writer.writeInteger(token)
                    slot.encode(into: &writer)
                    last = ScanCursor(token: token, sequence: slot.sequence)
                    count += 1
                    return count < CheckpointFormat.blockEntryLimit
                }
            }
        }
        guard count > 0 else { return nil }
        cursor = last
        var bytes = ByteBuffer()
        bytes.reserveCapacity(CheckpointFormat.blockHeaderByteCount + entries.readableBytes)
        bytes.writeMultipleIntegers(
            UInt32(count), UInt32(space.rawValue),
            CheckpointFormat.check(entries, space: space.rawValue, number: number, block: block))
        bytes.writeBuffer(&entries)
        return bytes
    }

    /// Returns the last block, which has the expiry times of each segment's values.
    private func ends(number: UInt32, block: Int) -> ByteBuffer {
        var entries = ByteBuffer()
        catalog.withLock { catalog in
            for segment in catalog.segments {
                for step in segment.ends.steps {
                    entries.writeMultipleIntegers(segment.number, step.end, UInt64(step.byteCount))
                }
            }
        }
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(
            UInt32(entries.readableBytes / CheckpointFormat.endByteCount), UInt32(CheckpointFormat.endsBlock),
            CheckpointFormat.check(entries, space: CheckpointFormat.endsBlock, number: number, block: block))
        bytes.writeBuffer(&entries)
        return bytes
    }

    /// Removes checkpoints that the manifest no longer names. If this fails, the next start does it.
    private func removeOldCheckpoints(_ writer: Writer) {
        guard let names = try? fileSystem.list(directory) else { return }
        let current = writer.checkpoint.map { FileName.checkpoint($0.number) }
        for name in names where FileName.isCheckpoint(name) && name != current {
            try? fileSystem.unlink(path(name))
        }
    }
}

extension Recovery {
    /// The result of reading a checkpoint.
    enum CheckpointReading {
        case complete
        /// It lacks data that this version needs.
        case outdated
        /// A part of it is missing or invalid.
        case damaged
    }

    /// Fills the indexes from a checkpoint.
    mutating func readCheckpoint(_ checkpoint: Manifest.Checkpoint) -> CheckpointReading {
        guard
            let file = try? fileSystem.openFile(directory + "/" + FileName.checkpoint(checkpoint.number)),
            let header = try? file.read(CheckpointFormat.headerByteCount, at: 0),
            let contents = CheckpointFormat.contents(of: header, number: checkpoint.number)
        else { return .damaged }
        guard contents.version == CheckpointFormat.version else { return .outdated }
        var remaining = contents.count
        var offset = CheckpointFormat.headerByteCount
        var block = 0
        while remaining > 0 {
            guard
                var fields = try? file.read(CheckpointFormat.blockHeaderByteCount, at: offset),
                let (count, word, check) = fields.readMultipleIntegers(as: (UInt32, UInt32, UInt64).self),
                count > 0, Int(count) <= min(remaining, CheckpointFormat.blockEntryLimit),
                let raw = UInt8(exactly: word), let space = Space(rawValue: raw)
            else { return .damaged }
            offset += CheckpointFormat.blockHeaderByteCount
            let byteCount = Int(count) * CheckpointFormat.entryByteCount
            guard
                var entries = try? file.read(byteCount, at: offset), entries.readableBytes == byteCount,
                CheckpointFormat.check(entries, space: raw, number: checkpoint.number, block: block) == check
            else { return .damaged }
            while let token = entries.readInteger(as: UInt64.self), let slot = try? Slot(decoding: &entries) {
                catalog[space].insert(token, slot)
            }
            offset += byteCount
            remaining -= Int(count)
            block += 1
        }
        return readEnds(in: file, from: offset, number: checkpoint.number, block: block)
    }

    /// Reads when values expire. Older checkpoints do not have this; then, if there are such values, the log has to be
    /// read.
    private mutating func readEnds(
        in file: any StorageFile, from offset: Int, number: UInt32, block: Int
    ) -> CheckpointReading {
        guard let byteCount = try? file.byteCount() else { return .damaged }
        guard byteCount > offset else {
            return Space.allCases.allSatisfy { catalog[$0].usage.ending == 0 } ? .complete : .outdated
        }
        guard
            var fields = try? file.read(CheckpointFormat.blockHeaderByteCount, at: offset),
            let (count, word, check) = fields.readMultipleIntegers(as: (UInt32, UInt32, UInt64).self),
            word == UInt32(CheckpointFormat.endsBlock),
            Int(count) * CheckpointFormat.endByteCount <= byteCount - offset - CheckpointFormat.blockHeaderByteCount,
            var entries = try? file.read(
                Int(count) * CheckpointFormat.endByteCount, at: offset + CheckpointFormat.blockHeaderByteCount),
            CheckpointFormat.check(entries, space: CheckpointFormat.endsBlock, number: number, block: block) == check
        else { return .damaged }
        var steps: [UInt32: [EndingBytes.Step]] = [:]
        while let (segment, end, bytes) = entries.readMultipleIntegers(as: (UInt32, UInt32, UInt64).self) {
            steps[segment, default: []].append(EndingBytes.Step(end: end, byteCount: Int(clamping: bytes)))
        }
        let ends = steps.compactMapValues { EndingBytes($0) }
        guard ends.count == steps.count else { return .damaged }
        for index in catalog.segments.indices {
            catalog.segments[index].ends = ends[catalog.segments[index].number] ?? EndingBytes()
        }
        return .complete
    }
}
