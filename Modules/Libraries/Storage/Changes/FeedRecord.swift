import Causality
import StateMachines

/// What a store keeps on its disk for feeds, from the first time that one reads it. The module's page has the format.
struct FeedRecord: Equatable, Sendable {
    /// A run of the node in which a feed has read the store, and the last sequence number that the disk has of it.
    struct Boot: Equatable, Sendable {
        let id: UInt64
        let end: UInt64
    }

    static let token: UInt64 = 2
    static let key: ByteBuffer = ByteBuffer(string: "feed")
    static let bootLimit: Int = 32
    private static let version: UInt8 = 1

    /// The store's generation. Another one shows that an earlier release has reaped without this record.
    var generation: ReapGeneration
    /// The highest sequence number of a reaped record.
    var reaped: UInt64
    /// The sequence number after which no record may be reaped, or the highest one if any may.
    var held: UInt64 = .max
    /// The run that has written the record, or 0 if no feed has read the store in it.
    var boot: UInt64 = 0
    /// Earlier runs, the oldest first.
    var earlier: [Boot] = []

    var encoded: ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer()
        bytes.writeMultipleIntegers(Self.version, generation.number, reaped, held, boot)
        for boot in earlier { bytes.writeMultipleIntegers(boot.id, boot.end) }
        return bytes
    }
}

extension FeedRecord {
    init?(decoding value: ByteBuffer) {
        var bytes: ByteBuffer = value
        guard let fields = bytes.readMultipleIntegers(as: (UInt8, UInt64, UInt64, UInt64, UInt64).self),
            fields.0 == Self.version
        else { return nil }
        self.init(generation: ReapGeneration(fields.1), reaped: fields.2, held: fields.3, boot: fields.4)
        while let (id, end) = bytes.readMultipleIntegers(as: (UInt64, UInt64).self) {
            earlier.append(Boot(id: id, end: end))
        }
    }
}
