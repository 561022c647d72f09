import Causality
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterBackup

@Suite struct RegisterBackupTests {
    private let cluster: TestCluster
    private let key = ByteBuffer(string: "counter")

    init() throws {
        cluster = try TestCluster()
        try cluster.write("counter", "1")
    }

    /// Gives a member a vote that hides the plain value.
    private func voteForTwo(at member: TestMember) throws {
        let ballot = Ballot(generation: .first, round: 1, bootID: 1, attempt: 1)
        var copy = try #require(try member.store.reader.read(token: member.token(key), key: key))
        var (next, vote) = (copy, Vote())
        next.write(
            .value(ByteBuffer(string: "2"), contentType: ""), timestamp: .zero, seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 9, low: 9), epoch: 1))
        vote.advance(to: next)
        vote.position = Vote.Position(ballot)
        copy.merge(Object(promising: ballot))
        copy.cast(vote)
        try member.apply([.merge(token: member.token(key), key: key, object: copy)])
    }

    private func version(of manifest: BackupManifest) -> UInt8? {
        var bytes = ByteBuffer()
        manifest.encode(into: &bytes)
        return bytes.readInteger()
    }

    @Test func `only a backup with registers has version 2, and its reader returns the visible values`() throws {
        let directory = try BackupDirectory()
        #expect(version(of: try cluster.backUp(into: directory).0) == 1)
        try voteForTwo(at: cluster.members[1])
        let manifest = try cluster.backUp(into: directory).0
        #expect(version(of: manifest) == 2)
        #expect(try directory.manifest() == manifest)
        #expect(try directory.values() == ["counter": ["2"]])
        #expect(try directory.entries().map(\.object.hasRegister) == [false])
    }

    private func storePage(at member: TestMember) throws -> TransferEntry {
        let object = try #require(try member.store.reader.read(token: member.token(key), key: key))
        let page = ClosedKeys.start(of: .page, at: 1)
        try member.apply([.merge(token: member.token(page), key: page, object: object)])
        return TransferEntry(key: page, object: object)
    }

    @Test func `a torn backup has version 4, and is still torn when it is read`() throws {
        let directory = try BackupDirectory()
        _ = try storePage(at: cluster.members[1])
        var manifest = try cluster.backUp(into: directory).0
        manifest.isTorn = true
        try directory.commit(manifest)
        #expect(version(of: manifest) == 4)
        #expect(try directory.manifest() == manifest)
    }

    @Test func `a backup with groups has version 3, and neither its reader nor a member restores a page`() throws {
        let (directory, member) = (try BackupDirectory(), cluster.members[1])
        let page = try storePage(at: member)
        let manifest = try cluster.backUp(into: directory).0
        #expect(version(of: manifest) == 3)
        #expect(try directory.manifest() == manifest)
        #expect(try directory.entries().map(\.key) == [key])
        for space in [Space.objects, .quarantine] {
            let screened = RestoreLimits(valueBytes: 100).screen(
                [page], for: space, of: member.store.reader, in: member.store.tokenSpace)
            #expect(screened.entries.isEmpty && screened.response == .overLimit([0]))
        }
    }

    @Test func `a member with registers takes a snapshot only for a sender that reads them`() throws {
        let member = cluster.members[0]
        let desk = BackupDesk(
            of: member.store.reader, in: "data", on: member.disk, limits: RestoreLimits(valueBytes: 100))
        /// Passes a request and its response through their encodings.
        func serve(_ request: BackupRequest) throws -> BackupResponse? {
            var (question, answer) = (ByteBuffer(), ByteBuffer())
            request.encode(into: &question)
            let step = desk.begin(try BackupRequest(decoding: &question), at: member.id, in: member.store.tokenSpace) {
                cluster.description
            }
            guard case .useSnapshot(let use) = step, case .respond(let response) = desk.useSnapshot(use, at: .zero)
            else { return nil }
            response.encode(into: &answer)
            return try BackupResponse(decoding: &answer)
        }
        func hasRegisters(_ request: BackupRequest) throws -> Bool? {
            if case .snapshot(let snapshot) = try serve(request) { snapshot.hasRegisters } else { nil }
        }
        let session = BackupSession(
            id: 7, of: cluster.description, into: try BackupDirectory(), scope: member.id, isPartial: false)
        let earlier = BackupRequest(.snapshot(7, .take), to: member.id)
        #expect(try hasRegisters(earlier) == false)
        try voteForTwo(at: member)
        #expect(try serve(earlier) == .failed("it has data of atomic operations, so the backup needs a later toystore"))
        #expect(desk.snapshots.isEmpty)
        #expect(try hasRegisters(session.requests[0]) == true)
        _ = try storePage(at: member)
        var withoutGroups = session.requests[0]
        withoutGroups.knowsGroups = false
        #expect(try serve(withoutGroups) == .failed("it has data of groups, so the backup needs a later toystore"))
        let hasGroups = if case .snapshot(let taken) = try serve(session.requests[0]) { taken.hasGroups } else { false }
        #expect(hasGroups)
    }
}
