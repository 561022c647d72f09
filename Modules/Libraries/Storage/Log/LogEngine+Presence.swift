import Synchronization

extension LogEngine {
    /// Returns whether a sound segment has lost its name. Its open file goes on working, but no start would find it.
    /// It lists the directory, and so may wait for the disk.
    package func lacksSegmentFile() -> Bool {
        func soundSegments() -> [UInt32] {
            catalog.withLock { $0.segments.filter { $0.condition == .sound }.map(\.number) }
        }
        let before = soundSegments()
        guard let names = try? Set(fileSystem.list(directory)) else { return false }
        let missing = Set(before.filter { !names.contains(FileName.segment($0)) })
        // Compaction may have removed some meanwhile.
        return !missing.isEmpty && soundSegments().contains(where: missing.contains)
    }
}
