import StateMachines

/// Snapshots of a store, and copies of them.
extension ObjectReader {
    /// Takes a snapshot of the store (``StorageEngine/snapshot(into:)``). Waits for the write in progress.
    package func snapshot(into directory: String) throws(StorageFailure) {
        try engine.snapshot(into: directory)
    }

    /// Whether another segment of new values would reach into the disk's reserve. Waits for the write in progress.
    package var isShortOfSpace: Bool { !engine.hasRoom(for: engine.batchByteLimit, .write) }

    /// Opens copies of a snapshot's segments, oldest first, and never writes to them. Reads all of them to build the
    /// index. If some are damaged or missing, the reader has the intact records.
    package init(
        copies: [(segment: SealedSegment, path: String)], on fileSystem: any FileSystem
    ) throws(StorageFailure) {
        var configuration = LogEngine.Configuration()
        configuration.reservedByteCount = 0
        let directory = ReadOnlyDirectory(copies, on: fileSystem)
        self.init(engine: try LogEngine(directory, directory: "", configuration: configuration))
    }
}

/// Shows copies of segments as the directory of a store, whatever their names are.
private final class ReadOnlyDirectory: FileSystem, DirectoryLock {
    private let fileSystem: any FileSystem
    private let manifest: ConstantFile
    /// The paths of the copies, by the names that the engine expects.
    private let paths: [String: String]

    init(_ copies: [(segment: SealedSegment, path: String)], on fileSystem: any FileSystem) {
        var manifest = Manifest()
        manifest.segments = copies.map {
            Manifest.Segment(number: $0.segment.number, nonce: $0.segment.nonce, end: UInt64($0.segment.byteCount))
        }
        var bytes = ByteBuffer()
        manifest.encode(into: &bytes)
        self.manifest = ConstantFile(bytes)
        self.fileSystem = fileSystem
        paths = Dictionary(copies.map { ($0.segment.fileName, $0.path) }) { first, _ in first }
    }

    func openFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        let name = String(path.dropFirst())
        if name == FileName.manifest { return manifest }
        guard let copy = paths[name] else { throw .notFound(path) }
        return try fileSystem.openFile(copy)
    }

    func list(_ directory: String) -> [String] { [FileName.manifest] + paths.keys.sorted() }
    func lock(_ directory: String) -> any DirectoryLock { self }
    func space(_ directory: String) -> DiskSpace { DiskSpace(free: 0, total: 0) }
    func createDirectory(_ path: String) {}
    func syncDirectory(_ path: String) {}
    func createFile(_ path: String) throws(StorageFailure) -> any StorageFile { throw .readOnly }
    func rename(_ path: String, to newPath: String) throws(StorageFailure) { throw .readOnly }
    func link(_ path: String, to newPath: String) throws(StorageFailure) { throw .readOnly }
    func unlink(_ path: String) throws(StorageFailure) { throw .readOnly }
}

/// A file in memory that cannot be written.
private final class ConstantFile: StorageFile {
    private let bytes: ByteBuffer

    init(_ bytes: ByteBuffer) {
        self.bytes = bytes
    }

    func read(_ byteCount: Int, at offset: Int) -> ByteBuffer {
        bytes.getSlice(at: offset, length: max(0, min(byteCount, bytes.readableBytes - offset))) ?? ByteBuffer()
    }

    func readIfCached(_ byteCount: Int, at offset: Int) -> ByteBuffer? { read(byteCount, at: offset) }
    func byteCount() -> Int { bytes.readableBytes }
    func dataSync() {}
    func preallocate(_ byteCount: Int) throws(StorageFailure) { throw .readOnly }
    func write(_ pieces: [ByteBuffer], at offset: Int) throws(StorageFailure) { throw .readOnly }
}
