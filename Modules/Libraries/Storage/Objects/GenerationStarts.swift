import Causality
import StateMachines

/// The sequence numbers at which a store has entered its generation, and the one before it.
///
/// They are the value of the record with the generation, 8 bytes each. A record without this value stands for
/// ``withRecord``.
struct GenerationStarts: Equatable, Sendable {
    var previous: UInt64
    var current: UInt64

    /// Both generations begin with the record that has this value, whose sequence number is not known before it is
    /// written.
    static let withRecord = GenerationStarts(previous: .max, current: .max)

    /// Returns the starts after the store has moved from one generation to another, or has stored the same again.
    func moving(from old: ReapGeneration, to new: ReapGeneration) -> GenerationStarts {
        if new == old { return self }
        return new == old.advanced(by: 1) ? GenerationStarts(previous: current, current: .max) : .withRecord
    }

    /// Returns the starts once the record has its sequence number.
    func stored(at sequence: UInt64) -> GenerationStarts {
        GenerationStarts(previous: min(previous, sequence), current: min(current, sequence))
    }

    var encoded: ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(previous, current)
        return bytes
    }
}

extension GenerationStarts {
    init(decoding value: ByteBuffer?) {
        var value = value
        let fields = value?.readMultipleIntegers(as: (UInt64, UInt64).self)
        self = fields.map { GenerationStarts(previous: $0.0, current: $0.1) } ?? .withRecord
    }
}
