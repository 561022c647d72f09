/// How much more a store may write to its disk.
package struct DiskRoom: Equatable, Sendable {
    /// The free bytes beside the reserve. At 0, new values are refused.
    package let byteCount: Int
    /// Whether that is less than the reserve.
    package let isLow: Bool
    /// Whether an operator should add room: even after compaction, less than a tenth of the disk would be left, and the
    /// store could grow by less than a quarter. So a small store on a large disk that others have filled is content.
    package let isNearlyUsedUp: Bool

    package init(on space: DiskSpace, reserve: Int, store: StorageStatistics) {
        byteCount = max(space.free - reserve, 0)
        isLow = byteCount < reserve
        let garbage = max(store.logBytes - store.liveBytes, 0)
        isNearlyUsedUp = byteCount + garbage < min(space.total / 10, max(store.liveBytes / 4, 2 * reserve))
    }
}

extension LogEngine {
    /// Asks the file system, and so may wait for the disk.
    package func measureRoom() -> DiskRoom? {
        (try? fileSystem.space(directory)).map { DiskRoom(on: $0, reserve: reserve.byteCount, store: statistics) }
    }
}
