import StateMachines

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
        guard contents.version >= CheckpointFormat.version else { return .outdated }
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
        var tail = CheckpointTail(file: file, number: checkpoint.number, offset: offset, block: block)
        guard let byteCount = try? file.byteCount() else { return .damaged }
        let hasDrops = contents.version == CheckpointFormat.versionWithUnindexedDrops
        // Older checkpoints do not say when values expire. Then, if there are such values, the log has to be read.
        guard byteCount > offset || hasDrops else {
            return Space.allCases.allSatisfy { catalog[$0].usage.ending == 0 } ? .complete : .outdated
        }
        return readEnds(from: &tail) && (!hasDrops || readUnindexedDrops(from: &tail)) ? .complete : .damaged
    }

    private mutating func readEnds(from tail: inout CheckpointTail) -> Bool {
        guard var entries = tail.next(CheckpointFormat.endsBlock, entryByteCount: CheckpointFormat.endByteCount) else {
            return false
        }
        var steps: [UInt32: [EndingBytes.Step]] = [:]
        while let (segment, end, bytes) = entries.readMultipleIntegers(as: (UInt32, UInt32, UInt64).self) {
            steps[segment, default: []].append(EndingBytes.Step(end: end, byteCount: Int(clamping: bytes)))
        }
        let ends = steps.compactMapValues { EndingBytes($0) }
        guard ends.count == steps.count else { return false }
        for index in catalog.segments.indices {
            catalog.segments[index].ends = ends[catalog.segments[index].number] ?? EndingBytes()
        }
        return true
    }

    private mutating func readUnindexedDrops(from tail: inout CheckpointTail) -> Bool {
        guard var entries = tail.next(CheckpointFormat.dropsBlock, entryByteCount: CheckpointFormat.spanByteCount)
        else {
            return false
        }
        while let fields = entries.readMultipleIntegers(as: (UInt32, UInt32, UInt32, UInt64).self) {
            guard fields.3 < Manifest.offsetLimit else { return false }
            guard let index = catalog.index(of: fields.0) else { continue }
            let span = UnindexedDrops.Span(oldest: fields.1, written: fields.2, byteCount: Int(fields.3))
            catalog.segments[index].unindexed.add(span)
        }
        return true
    }
}

/// Reads the blocks that follow the index in a checkpoint.
private struct CheckpointTail {
    let file: any StorageFile
    let number: UInt32
    var offset: Int
    var block: Int

    /// Returns the entries of the next block; `nil` if it is damaged or of another kind.
    mutating func next(_ kind: UInt8, entryByteCount: Int) -> ByteBuffer? {
        let start = offset + CheckpointFormat.blockHeaderByteCount
        guard let end = try? file.byteCount(),
            var fields = try? file.read(CheckpointFormat.blockHeaderByteCount, at: offset),
            let (count, word, check) = fields.readMultipleIntegers(as: (UInt32, UInt32, UInt64).self),
            word == UInt32(kind), Int(count) * entryByteCount <= end - start,
            let entries = try? file.read(Int(count) * entryByteCount, at: start),
            CheckpointFormat.check(entries, space: kind, number: number, block: block) == check
        else { return nil }
        (offset, block) = (start + entries.readableBytes, block + 1)
        return entries
    }
}
