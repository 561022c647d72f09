import Hashing
import StateMachines
import TableEngine
import TableItems

/// A reader's place as clients get it. It grants nothing: it names its table, whose grant is checked at each read.
struct ShardIterator {
    /// The seed of the checksum, without which a garbled iterator could skip records.
    private static let format: UInt64 = 1

    let stream: StreamName
    let place: StreamIterator

    init(_ place: StreamIterator, in stream: StreamName) {
        self.stream = stream
        self.place = place
    }

    init(_ member: Parameter) throws(TableError) {
        let text = try member.bytes()
        try member.check(text.readableBytes, in: 1...2048)
        guard var bytes = Base64.standard.decode(text),
            let checksum = try? UInt64(decoding: &bytes), checksum == Checksum.of(bytes, seed: Self.format),
            let stream = try? StreamName(decoding: &bytes), let place = try? StreamIterator(packed: bytes),
            (try? member.checked(stream.table)) != nil
        else { throw .validation("Invalid ShardIterator: give one that GetShardIterator or GetRecords has returned") }
        self.init(place, in: stream)
    }

    var text: String {
        var content = ByteBuffer(capacity: 64)
        content.pack(stream, place)
        var bytes = Checksum.of(content, seed: Self.format).packed
        bytes.writeImmutableBuffer(content)
        return Base64.standard.encode(bytes)
    }
}
