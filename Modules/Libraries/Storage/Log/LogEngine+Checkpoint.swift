import PlantedBugs
import StateMachines
import Synchronization

extension LogEngine {
    /// Writes the index to disk (``StorageEngine/checkpoint()``).
    public func checkpoint() throws(StorageFailure) {
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            discardDraft(&writer)
            try checkpointStep(budget: .max, &writer)
        }
    }

    /// Writes a part of a checkpoint (``StorageEngine/checkpointStep(budget:)``).
    public func checkpointStep(budget: Int) throws(StorageFailure) -> Bool {
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            try checkpointStep(budget: budget, &writer)
            return writer.draft == nil
        }
    }

    /// The bytes of the log that a start would read now.
    package var bytesAfterCheckpoint: Int { writer.withLock { bytesAfterCheckpoint($0) } }

    func bytesAfterCheckpoint(_ writer: Writer) -> Int {
        let (first, offset) = (writer.checkpoint?.segment ?? 0, Int(writer.checkpoint?.offset ?? 0))
        return catalog.withLock { catalog in
            catalog.segments[catalog.lowerBound(of: first)...].reduce(0) {
                $0 + $1.end - ($1.number == first ? offset : 0)
            }
        }
    }

    /// Returns whether a checkpoint saves the next start more than it costs the stop. A byte of it takes about as long
    /// to write as one of the log takes to replay.
    func isCheckpointDueAtStop(_ writer: Writer) -> Bool {
        let (entries, isSound) = catalog.withLock { ($0.entryCount, $0.isSound) }
        let limits = configuration.closingCheckpointByteCounts
        let worth = min(max(bytesAfterCheckpoint(writer), limits.lowerBound), limits.upperBound)
        return !isSound || CheckpointFormat.byteCount(entries: entries) <= worth
    }

    /// Takes a step to replace the checkpoint if the index has lost a tenth of its entries since, to give their space
    /// back. Returns whether further steps are needed. The next batch ends the attempt.
    func shrinkCheckpoint(budget: Int, _ writer: inout Writer) throws(StorageFailure) -> Bool {
        if !writer.isShrinkingCheckpoint {
            let gone = writer.checkpointEntryCount - catalog.withLock { $0.entryCount }
            guard writer.draft == nil, gone * 10 > writer.checkpointEntryCount,
                gone * CheckpointFormat.entryByteCount >= configuration.idleGarbageByteCount
            else { return false }
            // After a failure, the next regular checkpoint is soon enough.
            writer.checkpointEntryCount = 0
        }
        do throws(StorageFailure) {
            try checkpointStep(budget: budget, &writer)
        } catch .full {
            // The old one stays valid.
        }
        writer.isShrinkingCheckpoint = writer.draft != nil
        return writer.isShrinkingCheckpoint
    }

    private func checkpointStep(budget: Int, _ writer: inout Writer) throws(StorageFailure) {
        writer.isShrinkingCheckpoint = false
        do throws(StorageFailure) {
            try writer.checkWritable()
            if writer.draft == nil {
                try rewriteUnsyncedTails(&writer)
                try syncActive(&writer)
            }
            try writeCheckpoint(budget: budget, &writer)
        } catch {
            discardDraft(&writer)
            throw error
        }
        guard writer.draft == nil else { return }
        try saveManifest(&writer)
        removeOldCheckpoints(writer)
    }

    /// Continues the draft, or begins one; the records in the index must then be durable. A draft that is complete
    /// becomes the writer's checkpoint, which is valid from the next manifest on.
    func writeCheckpoint(budget: Int, _ writer: inout Writer) throws(StorageFailure) {
        if writer.draft == nil { try beginDraft(&writer) }
        guard let byteCount = writer.draft?.bytesLeft else { return }
        let freeAfter = reserve.byteCount > 0 ? freeSpace(&writer).map { $0 - byteCount } ?? .max : .max
        // A checkpoint only saves time, so it must not use the space that deletes and compaction need. And if it needs
        // that of new values, no write may come before the old checkpoint has given its space back.
        guard freeAfter >= reserve.floor(for: .delete) else { throw .full }
        let budget = freeAfter < reserve.floor(for: .write) ? .max : budget
        guard try writer.draft?.write(budget: budget, from: catalog) == true, let draft = writer.draft else { return }
        try fileSystem.syncDirectory(directory)
        (writer.checkpoint, writer.checkpointEntryCount, writer.draft) = (draft.checkpoint, draft.entryCount, nil)
        if PlantedBug.checkpointCoversLaterWrites.isPlanted {
            writer.checkpoint = writer.checkpointAtEndOfLog(number: draft.checkpoint.number)
        }
    }

    /// Gives up the checkpoint that is being written, if there is one.
    func discardDraft(_ writer: inout Writer) {
        guard let draft = writer.draft.take() else { return }
        catalog.withLock { for space in Space.allCases { $0[space].endSnapshot() } }
        // If this fails, the next checkpoint or the next start removes the file.
        try? fileSystem.unlink(path(FileName.checkpoint(draft.checkpoint.number)))
    }

    private func beginDraft(_ writer: inout Writer) throws(StorageFailure) {
        guard !catalog.withLock({ $0.needsReplay || $0.segments.contains { $0.condition.awaitsStart } }) else {
            // The index may lack records that could not be read. The next start has to read the log again.
            writer.checkpoint = nil
            return
        }
        let checkpoint = writer.checkpointAtEndOfLog(number: writer.nextCheckpoint)
        let file = try fileSystem.createFresh(path(FileName.checkpoint(checkpoint.number)))
        writer.nextCheckpoint += 1
        writer.draft = catalog.withLock { CheckpointDraft(checkpoint, of: &$0, in: file) }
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

extension Writer {
    func checkpointAtEndOfLog(number: UInt32) -> Manifest.Checkpoint {
        Manifest.Checkpoint(number: number, segment: active?.number ?? nextSegment, offset: UInt64(active?.end ?? 0))
    }
}
