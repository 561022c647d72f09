import StateMachines
import Storage

/// Asks a member for one segment, and writes its file. If the member has groups, the file is the segment's extract.
///
/// The member sends pieces of the extract if it can. Otherwise it sends chunks of the segment, which are extracted
/// here. A segment with damage is copied whole, because only its own bytes tell a restore what may be lost.
struct SegmentDownload: Sendable {
    private let segment: SealedSegment
    private let member: NodeID
    private let directory: BackupDirectory
    private var file: SegmentCopy
    /// `nil` if the segment is copied whole.
    private var extractor: SegmentExtractor?
    /// The offset in the segment of the next request.
    private var offset: Int = 0
    /// Where the next piece begins, or `nil` if the next request is for a chunk.
    private var pieceStart: SegmentExtractor.Position?
    /// The end of the extract so far. The file takes only whole chunks before its last one.
    private var unwritten: ByteBuffer = ByteBuffer()

    init(
        of segment: SealedSegment, in snapshot: StoreSnapshot, at member: NodeID, into directory: BackupDirectory
    ) throws(BackupFailure) {
        self.segment = segment
        self.member = member
        self.directory = directory
        file = try SegmentCopy(of: segment, at: member, in: directory)
        extractor = snapshot.hasGroups ? SegmentExtractor(of: segment) : nil
        pieceStart = extractor?.position
    }

    /// The bytes of the segment that the responses have not covered yet.
    var missingByteCount: Int { segment.byteCount - offset }

    /// Returns the next request for the snapshot with an ID, or `nil` after the last.
    func nextRequest(for id: UInt64) -> BackupRequest? {
        guard missingByteCount > 0 else { return nil }
        var request = BackupRequest(.snapshot(id, .read(segment: segment.number, offset: offset)), to: member)
        request.extractOffset = pieceStart?.inExtract
        return request
    }

    /// Adds the bytes of a response. Returns `false` if they do not fit the request.
    mutating func append(_ bytes: ByteBuffer) throws(BackupFailure) -> Bool {
        if let start = pieceStart {
            guard let piece = ExtractPiece(bytes, limit: missingByteCount) else { return false }
            try append(piece, from: start)
        } else {
            guard bytes.readableBytes == min(BackupRequest.chunkByteCount, missingByteCount) else { return false }
            try append(chunk: bytes)
        }
        return true
    }

    /// Syncs the file, gives it its name, and reads the rest of it back.
    mutating func finish() throws(BackupFailure) -> BackupFile {
        if unwritten.readableBytes > 0 { try file.append(unwritten) }
        guard let end = extractor?.position else { return try file.finish() }
        return try file.finish(as: SealedSegment(extractOf: segment, byteCount: end.inExtract))
    }

    private mutating func append(_ piece: ExtractPiece, from start: SegmentExtractor.Position) throws(BackupFailure) {
        guard piece != .declined else { return pieceStart = nil }
        try write(piece.bytes)
        var end = start
        end.inSegment += piece.coveredByteCount
        end.inExtract += piece.bytes.readableBytes
        askForPiece(from: end)
    }

    private mutating func append(chunk: ByteBuffer) throws(BackupFailure) {
        offset += chunk.readableBytes
        guard let start = extractor?.position else { return try file.append(chunk) }
        guard let extract = extractor?.append(chunk) else { return try restartWhole() }
        try write(extract)
        if let end = extractor?.position, end != start { askForPiece(from: end) }
    }

    private mutating func askForPiece(from start: SegmentExtractor.Position) {
        extractor = SegmentExtractor(of: segment, from: start)
        offset = start.inSegment
        pieceStart = start
    }

    private mutating func restartWhole() throws(BackupFailure) {
        file = try SegmentCopy(of: segment, at: member, in: directory)
        extractor = nil
        offset = 0
        unwritten.clear()
    }

    private mutating func write(_ extract: ByteBuffer) throws(BackupFailure) {
        unwritten.writeImmutableBuffer(extract)
        while let chunk = unwritten.readSlice(length: BackupRequest.chunkByteCount) { try file.append(chunk) }
        unwritten.discardReadBytes()
    }
}
