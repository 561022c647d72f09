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
