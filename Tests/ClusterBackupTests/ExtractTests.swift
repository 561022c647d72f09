import Causality
import Ring
import StateMachines
import Testing
import VirtualDisk

@testable import ClusterBackup
@testable import Storage

@Suite struct ExtractTests {
    private struct Run {
        let copy: BackupManifest.MemberCopy
        let sentByteCount: Int
    }

    private static let pageByteCount: Int = 5000

    private let cluster: TestCluster
    private let disk: VirtualFileSystem = VirtualFileSystem()
    private let directory: BackupDirectory
    private let values: [String: [String]] = ["a": ["1"], "b": ["2"]]
    private var member: TestMember { cluster.members[0] }

    /// Writes one segment, in which plain keys share a batch with a page.
    init() throws {
        cluster = try TestCluster(1)
        directory = try BackupDirectory(on: disk)
        try cluster.write("reaped", "0")
        try commit([plain("a", "1"), page(1), plain("b", "2")])
        try commit([page(2)])
        try cluster.deleteAndReap("reaped")
    }

    private func plain(_ key: String, _ value: String) -> (ByteBuffer, ByteBuffer) {
        (ByteBuffer(string: key), ByteBuffer(string: value))
    }

    private func page(_ place: UInt16) -> (ByteBuffer, ByteBuffer) {
        (ClosedKeys.start(of: .page, at: place), ByteBuffer(repeating: 7, count: Self.pageByteCount))
    }

    private func commit(_ writes: [(ByteBuffer, ByteBuffer)]) throws {
        for (key, value) in writes {
            let write = ClientWrite(
                token: member.token(key), key: key, content: .value(value, contentType: ""), seeing: .everythingHere)
            _ = member.store.prepare(.write(write), wall: 1)
        }
        try member.store.commit()
    }

    /// Passes a request and its response through their encodings.
    private func ask(_ request: BackupRequest, of desk: BackupDesk) throws -> BackupResponse {
        var question = ByteBuffer()
        request.encode(into: &question)
        let step = desk.begin(try BackupRequest(decoding: &question), at: member.id, in: member.store.tokenSpace) {
            cluster.description
        }
        var answer = ByteBuffer()
        if case .useSnapshot(let use) = step, case .respond(let response) = desk.useSnapshot(use, at: .zero) {
            response.encode(into: &answer)
        }
        return try BackupResponse(decoding: &answer)
    }

    private func backUp(into directory: BackupDirectory, declinesPieces: Bool = false) throws -> Run {
        let desk = BackupDesk(
            of: member.store.reader, in: "data", on: member.disk, limits: RestoreLimits(valueBytes: 100))
        let session = BackupSession(id: 7, of: cluster.description, into: directory, scope: nil, isPartial: true)
        let response = try ask(session.requests[0], of: desk)
        let taken: StoreSnapshot? = if case .snapshot(let snapshot) = response { snapshot } else { nil }
        let snapshot = try #require(taken)
        var copy = SnapshotCopy(of: snapshot, id: 7, at: member.id, into: directory)
        var sentByteCount = 0
        while let request = try copy.nextRequest() {
            let isDeclined = declinesPieces && request.extractOffset != nil
            sentByteCount += try copy.handle(
                isDeclined ? .bytes(ExtractPiece.declined.encoded) : ask(request, of: desk))
        }
        #expect(copy.problem == nil && copy.missingByteCount == 0)
        #expect(copy.files.compactMap(directory.damage) == [])
        let result = BackupManifest.MemberCopy(of: member.id, snapshot, files: copy.files)
        try directory.commit(BackupManifest(cluster: cluster.description, scope: nil, members: [result]))
        return Run(copy: result, sentByteCount: sentByteCount)
    }

    @Test(arguments: [false, true])
    func `pages are not stored, and only a member that declines pieces sends them`(declines: Bool) throws {
        let run = try backUp(into: directory, declinesPieces: declines)
        #expect(run.copy.isSound && run.copy.byteCount < Self.pageByteCount)
        #expect((run.sentByteCount > Self.pageByteCount) == declines)
        #expect(try directory.values() == values)
    }

    @Test func `a segment with only a page, its kept copy and its hint leaves its header`() throws {
        _ = try backUp(into: directory)
        let (key, value) = page(3)
        let hint = HintRecord.engineKey(recipient: member.id, key: key)
        var batch = WriteBatch()
        batch.put(.objects, token: 1, key: key, value: value, hash: 0)
        batch.put(.meta, token: 256, key: key, value: value, hash: 0)
        batch.put(.hints, token: 1, key: hint, value: ByteBuffer(), hash: 0)
        try member.engine.append(batch, durability: .sync)
        let copy = try backUp(into: directory).copy
        #expect(copy.isSound && copy.files.last?.segment.byteCount == SegmentHeader.byteCount)
        #expect(try directory.values() == values)
    }

    @Test func `a segment without groups is its own extract`() throws {
        _ = try backUp(into: directory)
        for key in ["c", "d"] { try cluster.write(key, "3") }
        let whole = try cluster.backUp(into: try BackupDirectory()).0.members[0]
        #expect(try backUp(into: directory).copy.files.last == whole.files.last)
    }

    @Test func `an extract is kept without a manifest, unless it is cut short`() throws {
        let first = try backUp(into: directory).copy
        try disk.unlink("backup/manifest")
        let second = try backUp(into: directory)
        #expect(second.sentByteCount == 0 && second.copy == first)
        let path = "backup/segments/" + first.files[0].name
        let header = try disk.openFile(path).read(SegmentHeader.byteCount, at: 0)
        try disk.unlink(path)
        try disk.createFile(path).write([header], at: 0)
        #expect(try backUp(into: directory).copy == first)
    }

    @Test func `the whole segments of an earlier backup are kept beside new extracts`() throws {
        let earlier = try cluster.backUp(into: directory).0.members[0]
        try commit([page(1), plain("a", "3")])
        let copy = try backUp(into: directory).copy
        #expect(copy.files.starts(with: earlier.files) && copy.byteCount < earlier.byteCount + Self.pageByteCount)
        #expect(try directory.values() == ["a": ["3"], "b": ["2"]])
    }

    @Test(arguments: [false, true]) func `a segment with a damaged page is copied whole`(declines: Bool) throws {
        try #require(member.disk.flipBits(1, in: "data/store/segment-0000000001.log", at: Self.pageByteCount))
        let copy = try backUp(into: directory, declinesPieces: declines).copy
        #expect(!copy.isSound)
        #expect(try copy == cluster.backUp(into: BackupDirectory()).0.members[0])
        #expect(try directory.values() == values)
    }

    @Test(arguments: [300 << 10, ExtractPiece.byteLimit])
    func `a batch beyond a chunk or a piece has the same extract, whoever makes it`(keptByteCount: Int) throws {
        let pages = ByteBuffer(repeating: 7, count: 600 << 10)
        var batch = WriteBatch()
        batch.put(.objects, token: 1, key: page(3).0, value: pages, hash: 0)
        batch.put(
            .meta, token: 1, key: ByteBuffer(string: "large"), value: ByteBuffer(repeating: 1, count: keptByteCount),
            hash: 0)
        try member.engine.append(batch, durability: .sync)
        let run = try backUp(into: directory)
        #expect(run.copy.isSound && (0..<Self.pageByteCount).contains(run.copy.byteCount - keptByteCount))
        #expect((run.sentByteCount > pages.readableBytes) == (keptByteCount == ExtractPiece.byteLimit))
        #expect(try backUp(into: BackupDirectory(), declinesPieces: true).copy == run.copy)
    }

    @Test func `a piece covers neither more than is missing nor less than it has`() {
        let bytes = ByteBuffer(repeating: 1, count: 8)
        let piece = ExtractPiece(coveredByteCount: 8, bytes: bytes)
        #expect(ExtractPiece(piece.encoded, limit: 8) == piece)
        #expect(ExtractPiece(piece.encoded, limit: 7) == nil)
        #expect(ExtractPiece(ExtractPiece(coveredByteCount: 7, bytes: bytes).encoded, limit: 8) == nil)
    }
}
