import Causality
import StateMachines

/// The sequence numbers at which a store has entered its generation, and the two before it.
///
/// They are the value of the record with the generation, 8 bytes each: ``previous``, ``current``, ``earliest``. The
/// last may be missing, and is then the same as the first. A record without this value stands for ``withRecord``.
struct GenerationStarts: Equatable, Sendable {
    var earliest: UInt64
    var previous: UInt64
    var current: UInt64

    /// All three generations begin with the record that has this value, whose sequence number is not known before it is
    /// written.
    static let withRecord = GenerationStarts(earliest: .max, previous: .max, current: .max)

    /// Returns the starts after the store has moved from one generation to another, or has stored the same again.
    func moving(from old: ReapGeneration, to new: ReapGeneration) -> GenerationStarts {
        if new == old { return self }
        guard new == old.advanced(by: 1) else { return .withRecord }
        return GenerationStarts(earliest: previous, previous: current, current: .max)
    }

    /// Returns the starts once the record has its sequence number.
    func stored(at sequence: UInt64) -> GenerationStarts {
        GenerationStarts(
            earliest: min(earliest, sequence), previous: min(previous, sequence), current: min(current, sequence))
    }

    var encoded: ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(previous, current, earliest)
        return bytes
    }
}

extension GenerationStarts {
    init(decoding value: ByteBuffer?) {
        var value = value
        guard let (previous, current) = value?.readMultipleIntegers(as: (UInt64, UInt64).self) else {
            self = .withRecord
            return
        }
        self.init(earliest: value?.readInteger() ?? previous, previous: previous, current: current)
    }
}
