import StateMachines
import Storage

/// Brings the snapshot of one member into the directory of a backup: first it checks the files that are there already,
/// then it asks for the others, one chunk at a time. The copies of several members can run at the same time.
package struct SnapshotCopy: Sendable {
    /// The member.
    package let member: NodeID
    private let id: UInt64
    private let directory: BackupDirectory
    private var unchecked: [SealedSegment] = []
    private var missing: [SealedSegment] = []
    private var current: SegmentCopy?
    private(set) var files: [BackupFile] = []
    /// Why the copy has ended early, as a sentence about the member.
    private(set) var problem: String?
    /// The bytes that the member has sent.
    package private(set) var copiedByteCount = 0

    init(of snapshot: StoreSnapshot, id: UInt64, at member: NodeID, into directory: BackupDirectory) {
        self.member = member
        self.id = id
        self.directory = directory
        for segment in snapshot.segments.reversed() {
            if directory.hasFile(of: segment, at: member) { unchecked.append(segment) } else { missing.append(segment) }
        }
    }

    /// The size of the files that are not checked yet.
    package var uncheckedByteCount: Int { unchecked.reduce(0) { $0 + $1.byteCount } }

    /// The size of the segments whose copy has not begun.
    package var missingByteCount: Int { missing.reduce(0) { $0 + $1.byteCount } }

    /// Reads a file that the directory has, and returns its size; `nil` if all are checked.
    package mutating func checkNextFile() -> Int? {
        guard let segment = unchecked.popLast() else { return nil }
        if let file = directory.existingFile(of: segment, at: member) {
            files.append(file)
        } else {
            missing.append(segment)
        }
        return segment.byteCount
    }

    /// Returns the request for the next chunk, or `nil` if the copy has ended. Throws if the directory fails.
    package mutating func nextRequest() throws(BackupFailure) -> BackupRequest? {
        while checkNextFile() != nil {}
        while problem == nil {
            if let chunk = current?.nextChunk { return BackupRequest(.snapshot(id, chunk.action), to: member) }
            if let finished = current.take() { files.append(try finished.finish()) }
            guard let segment = missing.popLast() else { break }
            current = try SegmentCopy(of: segment, at: member, in: directory)
        }
        return nil
    }

    /// Handles the response to ``nextRequest()``, and returns the size of its chunk.
    @discardableResult
    package mutating func handle(_ response: BackupResponse) throws(BackupFailure) -> Int {
        guard case .bytes(let chunk) = response, chunk.readableBytes == current?.nextChunk?.byteCount else {
            problem = response.problem
            return 0
        }
        try current?.append(chunk)
        copiedByteCount += chunk.readableBytes
        return chunk.readableBytes
    }
}
