import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterBackup

/// A restore into a cluster whose partitions move.
@Suite struct RestoreQuorumTests {
    private let ring: HashRing
    /// An entry of which two of the three owners have only just joined.
    private let entry: TransferEntry
    private let owners: [NodeID]
    private let formerOwners: [NodeID]

    init() throws {
        let records = (1...6).map { number in
            Member(
                id: NodeID(high: 1, low: number), name: "n\(number)", host: "127.0.0.1", port: 7400,
                state: number <= 3 ? .up : .joining, holdings: number <= 3 ? .all(of: 64) : .none(of: 64))
        }
        let configuration = try #require(RingConfiguration(partitions: 64, replicas: 3, clusterID: 1))
        let ring = HashRing(Membership(records), configuration: configuration)
        func ownerIDs(of key: ByteBuffer) -> [NodeID] {
            ring.ownerIDs(of: ring.partition(of: ring.tokenSpace.token(of: key)))
        }
        let keys = (0..<100).map { ByteBuffer(string: "\($0)") }
        let key = try #require(keys.first { ownerIDs(of: $0).count { $0.low > 3 } == 2 })
        self.ring = ring
        entry = TransferEntry(key: key, object: Object())
        owners = ownerIDs(of: key)
        formerOwners = records.prefix(3).map(\.id).filter { !ownerIDs(of: key).contains($0) }
    }

    private func isMerged(without down: [NodeID]) -> Bool {
        var batch = RestoreBatch([entry])
        let responses = batch.requests(in: ring).map { down.contains($0.member) ? BackupResponse.busy : .done }
        return batch.advance(with: responses, in: ring) == .advanced
    }

    @Test func `a merge needs a majority of the holders, which reads ask, and of the owners`() {
        #expect(isMerged(without: [formerOwners[0]]))
        #expect(!isMerged(without: formerOwners))
        #expect(!isMerged(without: owners.filter { $0.low > 3 }))
    }

    @Test func `a merge says that its sender balances tables, and only an owner takes it`() throws {
        var membership = Membership()
        for var member in ring.members {
            member.softwareVersion = Member.ownSoftwareVersion
            member.chooseBalancedTables()
            membership.merge(member)
        }
        let balanced = HashRing(membership, configuration: ring.configuration)
        let batch = RestoreBatch([entry])
        var bytes = ByteBuffer()
        batch.requests(in: balanced)[0].encode(into: &bytes)
        var request = try BackupRequest(decoding: &bytes)
        #expect(request.balancesTables)
        request.member = NodeID(high: 9, low: 9)
        let reader = try TestCluster(1).members[0].store.reader
        let desk = BackupDesk(
            of: reader, in: "data", on: VirtualFileSystem(), limits: RestoreLimits(valueBytes: 1 << 20))
        let first = desk.begin(request, at: request.member, in: ring.tokenSpace) { fatalError("not asked for") }
        guard case .screen(let write) = first, case .admit(let merge) = desk.screen(write),
            case .respond(let response) = desk.admit(merge, by: balanced)
        else { throw CancellationError() }
        #expect(response.problem.hasSuffix("that it was sent"))
    }

    @Test func `a former owner takes a merge only from a sender that knows its role`() throws {
        let batch = RestoreBatch([entry])
        let request = try #require(batch.requests(in: ring).first { $0.member == formerOwners[0] })
        var bytes = ByteBuffer()
        request.encode(into: &bytes)
        #expect(try BackupRequest(decoding: &bytes) == request && request.heldKeys == [entry.key])

        let reader = try TestCluster(1).members[0].store.reader
        func admission(at member: NodeID, heldKeys: Set<ByteBuffer>) -> MergeAdmission {
            reader.admit([entry], heldKeys: heldKeys, readUnder: nil, at: member, in: ring)
        }
        #expect(admission(at: formerOwners[0], heldKeys: [entry.key]) == .merge([entry]))
        #expect(admission(at: formerOwners[0], heldKeys: []) == .reject(.notOwner))
        let stranger = try #require(ring.members.map(\.id).first { !(owners + formerOwners).contains($0) })
        #expect(admission(at: stranger, heldKeys: [entry.key]) == .reject(.notOwner))
    }

    @Test func `the refusal of a member with another ring travels as a failure with one sentence`() throws {
        var (bytes, expected) = (ByteBuffer(), ByteBuffer(bytes: [8, 41]))
        expected.writeString("it does not own all keys that it was sent")
        BackupResponse.notOwner.encode(into: &bytes)
        #expect(bytes == expected)
        #expect(try RestoreReply(BackupResponse(decoding: &bytes)) == .notOwner)
    }
}
