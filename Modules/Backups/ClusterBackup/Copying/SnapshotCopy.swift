import StateMachines
import Storage

/// Brings the snapshot of one member into the directory of a backup: first it checks the files that are there already,
/// then it asks for the others, one chunk at a time. The copies of several members can run at the same time.
package struct SnapshotCopy: Sendable {
    /// The member.
    package let member: NodeID
    private let id: UInt64
    private let snapshot: StoreSnapshot
    private let directory: BackupDirectory
    private var unchecked: [(segment: SealedSegment, stored: SealedSegment)] = []
    private var missing: [SealedSegment] = []
    private var current: SegmentDownload?
    private(set) var files: [BackupFile] = []
    /// Why the copy has ended early, as a sentence about the member.
    private(set) var problem: String?
    /// The size of the files that this copy has added.
    package private(set) var copiedByteCount = 0

    init(of snapshot: StoreSnapshot, id: UInt64, at member: NodeID, into directory: BackupDirectory) {
        self.member = member
        self.id = id
        self.snapshot = snapshot
        self.directory = directory
        let forms = directory.storedForms(of: snapshot.segments, at: member)
        for segment in snapshot.segments.reversed() {
            if let stored = forms[segment.number] {
                unchecked.append((segment, stored))
            } else {
                missing.append(segment)
            }
        }
    }

    /// The size of the files that are not checked yet.
    package var uncheckedByteCount: Int { unchecked.reduce(0) { $0 + $1.stored.byteCount } }

    /// The bytes of its segments that the member has yet to read.
    package var missingByteCount: Int { missing.reduce(current?.missingByteCount ?? 0) { $0 + $1.byteCount } }

    /// Reads a file that the directory has, and returns its size; `nil` if all are checked.
    package mutating func checkNextFile() -> Int? {
        guard let (segment, stored) = unchecked.popLast() else { return nil }
        if let file = directory.existingFile(of: stored, at: member) {
            files.append(file)
        } else {
            missing.append(segment)
        }
        return stored.byteCount
    }

    /// Returns the request for the next chunk, or `nil` if the copy has ended. Throws if the directory fails.
    package mutating func nextRequest() throws(BackupFailure) -> BackupRequest? {
        while checkNextFile() != nil {}
        while problem == nil {
            if let request = current?.nextRequest(for: id) { return request }
            if var finished = current.take() {
                let file = try finished.finish()
                files.append(file)
                copiedByteCount += file.segment.byteCount
            }
            guard let segment = missing.popLast() else { break }
            current = try SegmentDownload(of: segment, in: snapshot, at: member, into: directory)
        }
        return nil
    }

    /// Handles the response to ``nextRequest()``, and returns the size of its chunk.
    @discardableResult
    package mutating func handle(_ response: BackupResponse) throws(BackupFailure) -> Int {
        guard case .bytes(let chunk) = response, try current?.append(chunk) == true else {
            problem = response.problem
            return 0
        }
        return chunk.readableBytes
    }
}
