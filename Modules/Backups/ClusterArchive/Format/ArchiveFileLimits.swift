/// The sizes with which files are written and read. A reader need not have those of the writer.
package struct ArchiveFileLimits: Sendable {
    /// The memory of the rows of a block, and of a batch that a reader gives. One more row may exceed it.
    package var blockBytes: Int = 1 << 20
    /// The size at which a data file is closed.
    package var fileBytes: Int = 8 << 20
    /// The memory of a writer's unfinished blocks, of all parts together.
    package var pendingBytes: Int = 8 << 20
    /// The number of uploads at which a writer makes its caller wait.
    package var uploads: Int = 2
    /// The number of reads that are made ahead, of manifests and of blocks each.
    package var prefetches: Int = 14
    package var prefetchBytes: Int = 32 << 20
    /// The most unwanted bytes between two blocks that are fetched by one read.
    package var gapBytes: Int = 256 << 10
    /// The memory in which changes are sorted and merged.
    package var sortBytes: Int = 32 << 20
    package var retries: Int = 4
    /// The wait before the first retry. It doubles each time.
    package var retryDelay: Duration = .milliseconds(250)

    package init() {}

    /// Limits that a few rows reach, for tests and the simulator.
    package static var tiny: ArchiveFileLimits {
        var limits = ArchiveFileLimits()
        limits.blockBytes = 256
        limits.fileBytes = 256
        limits.pendingBytes = 512
        limits.prefetches = 3
        limits.prefetchBytes = 512
        limits.gapBytes = 32
        limits.sortBytes = 1024
        return limits
    }
}
