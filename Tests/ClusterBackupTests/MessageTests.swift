import Causality
import ReplicaSync
import StateMachines
import Testing

@testable import ClusterBackup

@Suite struct MessageTests {
    /// Checks that a message is decoded as it was, that no truncation is, and that no changed byte traps.
    private func check<Message: Equatable>(
        _ message: Message, _ encode: (Message) -> (inout ByteBuffer) -> Void,
        _ decode: (inout ByteBuffer) throws -> Message
    ) throws {
        var bytes = ByteBuffer()
        encode(message)(&bytes)
        var whole = bytes
        #expect(try decode(&whole) == message)
        for index in 0..<bytes.readableBytes {
            var cut = try #require(bytes.getSlice(at: 0, length: index))
            #expect((try? decode(&cut)) == nil)
            var changed = bytes
            changed.setInteger(UInt8.max, at: index)
            _ = try? decode(&changed)
        }
    }

    @Test func `requests, responses and the manifest survive their encoding, and damage never traps`() throws {
        let cluster = try TestCluster(1)
        let entry = TransferEntry(key: ByteBuffer(string: "key"), object: try cluster.members[0].write("key", "value"))
        let operations: [BackupRequest.Operation] = [
            .describe, .snapshot(7, .take), .snapshot(7, .read(segment: 2, offset: 300)), .snapshot(7, .renew),
            .snapshot(7, .release), .merge([entry], readUnder: nil), .merge([entry], readUnder: ReapGeneration(5)),
            .contexts([entry.key]), .quarantine([entry, entry]),
        ]
        for operation in operations {
            try check(BackupRequest(operation, to: cluster.members[0].id), BackupRequest.encode) {
                try BackupRequest(decoding: &$0)
            }
        }
        let responses: [BackupResponse] = [
            .cluster(cluster.description), .snapshot(try cluster.members[0].snapshot()), .bytes(entry.key),
            .contexts([entry.object.context, CausalContext()]), .done, .tooOld, .busy, .failed("reason"),
            .overLimit([0, 300]),
        ]
        for response in responses { try check(response, BackupResponse.encode) { try BackupResponse(decoding: &$0) } }
        let manifest = try cluster.backUp(into: try BackupDirectory()).0
        try check(manifest, BackupManifest.encode) { try BackupManifest(decoding: &$0) }
    }

    @Test func `a request has the documented layout`() {
        var bytes = ByteBuffer()
        BackupRequest(.snapshot(7, .read(segment: 2, offset: 300)), to: .zero).encode(into: &bytes)
        let fields: [UInt8] = [3, 0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 2, 0xac, 2]
        #expect(Array(bytes.readableBytesView) == [UInt8](repeating: 0, count: 16) + fields)
    }
}
