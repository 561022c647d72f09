import Coordinator
import NodeRequests
import Ring
import StateMachines
import Testing

@Suite struct ReadBundlesTests {
    private let node = NodeID(high: 0, low: 1)
    private let reads = [1, 4096, 4096, 4096, 4096].map {
        PeerRequest.read(
            key: ByteBuffer(repeating: 7, count: $0), view: PlacementView(epoch: .zero, fingerprint: 1), knownHash: 9)
    }

    @Test(arguments: [true, false]) func `each read of a frame arrives, or is reported as not sent`(isSent: Bool) throws
    {
        let bundles = ReadBundles()
        var frames: [ByteBuffer] = []
        var unsent: [CallID] = []
        for (number, read) in reads.enumerated() {
            bundles.add(read, to: node, call: CallID(rawValue: UInt64(number)))
            #expect(bundles.hasRoom(forReadOf: node) == (number < 4) && !bundles.hasRoom(forReadOf: .zero))
        }
        for _ in 0..<2 {
            unsent += bundles.sendReads {
                frames.append($1)
                return isSent
            }
        }
        try #require(frames.count == 1)
        #expect(unsent.map(\.rawValue) == (isSent ? [] : [0, 1, 2, 3, 4]))
        let arrived = try ReadBundles.unpack(reads: frames[0])
        #expect(arrived.map(\.id) == [0, 1, 2, 3, 4] && arrived.map(\.read) == reads)

        frames[0].moveWriterIndex(to: frames[0].writerIndex - 1)
        #expect(throws: DecodingFailure.self) { try ReadBundles.unpack(reads: frames[0]) }
    }

    @Test func `answers share a frame only over one connection`() {
        let bundles = ReadBundles()
        var sent: [UInt32: [UInt8]] = [:]
        for id in [UInt64(1), 2] { bundles.add(answerTo: id, over: 3) }
        #expect(bundles.hasRoom(forAnswerOver: 3) && !bundles.hasRoom(forAnswerOver: 4))
        for _ in 0..<2 {
            if let (id, bytes) = bundles.takeAnswers() { sent[id, default: []] += bytes.readableBytesView }
        }
        #expect(sent == [3: [0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2]])
    }

    @Test func `only reads by hash, and their agreements, are bundled`() {
        let bundles = ReadBundles()
        #expect(bundles.takes(reads[0]) && bundles.takes(PeerResponse.same))
        #expect(!bundles.takes(PeerRequest.time) && !bundles.takes(PeerResponse.copy(nil)))
    }
}
