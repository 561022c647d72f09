import Causality
import StateMachines
import Testing

@testable import ReplicaSync
@testable import ZlibDeflate

@Suite struct EncodedEntriesTests {
    @Test(arguments: [0, 1, 127, 128, 1 << 40] as [UInt64], [1, 127, 128, 1000])
    func `an encoded object gives the same bytes as its entry`(generation: UInt64, keyByteCount: Int) {
        let entry = TransferEntry(
            key: ByteBuffer(repeating: 7, count: keyByteCount), object: Object(),
            generation: ReapGeneration(generation))
        var (entries, decoded) = (EncodedEntries(), [TransferEntry]())
        for _ in 0..<2 {
            entries.append(key: entry.key, encodedObject: encoded(entry.object.encode), generation: entry.generation)
        }
        entries.forEach { decoded.append($0) }
        #expect(entries == EncodedEntries([entry, entry]) && decoded == [entry, entry])
    }

    @Test(arguments: [HandoffLimits.batchEntries, HandoffLimits.batchEntries + 1])
    func `the number of entries is limited`(count: Int) {
        var buffer = encoded(ZlibBatch(entries: Array(repeating: ByteBuffer(), count: count)).encode)
        #expect((try? EncodedEntries(decoding: &buffer))?.count == (count > HandoffLimits.batchEntries ? nil : count))
    }
}
