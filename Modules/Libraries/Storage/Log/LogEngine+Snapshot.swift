import StateMachines
import Synchronization

extension LogEngine {
    /// Copies the store (``StorageEngine/snapshot(into:)``). Ends the segment that is being written. O(segments).
    public func snapshot(into directory: String) throws(StorageFailure) {
        try fileSystem.createDirectory(directory)
        guard try fileSystem.list(directory).isEmpty else { throw .alreadyExists(directory) }
        let manifest = try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) -> Manifest in
            try writer.checkWritable()
            try rewriteUnsyncedTails(&writer)
            try syncActive(&writer)
            // Seal the current segment: a file with two names must never change.
            writer.active = nil
            try saveManifest(&writer)
            var manifest = Manifest()
            manifest.nextSegment = writer.nextSegment
            manifest.nextSequence = writer.nextSequence
            manifest.nextCheckpoint = writer.nextCheckpoint
            manifest.lossSequence = writer.lossSequence
            manifest.hasUnindexedDrops = catalog.withLock { $0.totals.unindexedBytes > 0 }
            manifest.segments = catalog.withLock { catalog in
                catalog.segments.map { $0.manifestEntry() }
            }
            for segment in manifest.segments {
                let name = FileName.segment(segment.number)
                try fileSystem.link(path(name), to: directory + "/" + name)
            }
            if let checkpoint = writer.checkpoint {
                let name = FileName.checkpoint(checkpoint.number)
                try fileSystem.link(path(name), to: directory + "/" + name)
                manifest.checkpoint = checkpoint
            }
            return manifest
        }
        // Writes need not wait for these syncs.
        try fileSystem.syncDirectory(directory)
        try manifest.write(to: fileSystem, directory: directory)
    }
}
