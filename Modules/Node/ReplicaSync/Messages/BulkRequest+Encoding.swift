import Ring
import StateMachines

// A request has the partitions as in PartitionSet+Encoding, and then a tag of one byte with its fields:
//
//     1   begin    number of stored entries varint
//     2   read     range, byte limit varint
//
// A response has a tag of one byte with its fields:
//
//     1   ranges   size of the partitions varint, number of ranges varint ≤ 4, the ranges
//     2   batch    next position 8 bytes, the entries as one ZlibBatch
//
// A range is its start and its end, in 8 bytes each.

extension BulkRequest {
    func encode(into buffer: inout ByteBuffer) {
        partitions.encode(into: &buffer)
        switch step {
        case .begin(let storedCount):
            buffer.writeInteger(1 as UInt8)
            buffer.writeNumber(storedCount)
        case .read(let range, let byteLimit):
            buffer.writeMultipleIntegers(2 as UInt8, range.lowerBound, range.upperBound)
            buffer.writeNumber(byteLimit)
        }
    }

    init(decoding buffer: inout ByteBuffer, epoch: RingEpoch) throws(DecodingFailure) {
        let partitions = try PartitionSet(decoding: &buffer)
        let step: Step =
            switch try buffer.decodeInteger(as: UInt8.self, "bulk request") {
            case 1: .begin(storedCount: try buffer.decodeNumber("stored entries"))
            case 2: .read(try buffer.decodeLogRange(), byteLimit: try buffer.decodeNumber("byte limit"))
            default: throw .invalid("bulk request")
            }
        self.init(partitions: partitions, step: step, epoch: epoch)
    }
}

extension BulkResponse {
    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .ranges(let ranges, let byteCount):
            buffer.writeInteger(1 as UInt8)
            buffer.writeVarint(byteCount)
            buffer.writeNumber(ranges.count)
            for range in ranges {
                buffer.writeMultipleIntegers(range.lowerBound, range.upperBound)
            }
        case .batch(let entries, let next):
            buffer.writeMultipleIntegers(2 as UInt8, next)
            entries.encode(into: &buffer)
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try buffer.decodeInteger(as: UInt8.self, "bulk response") {
        case 1:
            let byteCount = try buffer.decodeVarint("size of the partitions")
            var ranges: [Range<UInt64>] = []
            for _ in 0..<(try buffer.decodeCount(limit: BulkRequest.rangeLimit, "ranges of the log")) {
                ranges.append(try buffer.decodeLogRange())
            }
            self = .ranges(ranges, byteCount: byteCount)
        case 2:
            let next = try buffer.decodeInteger(as: UInt64.self, "position in the log")
            self = .batch(try EncodedEntries(decoding: &buffer), next: next)
        default:
            throw .invalid("bulk response")
        }
    }
}

extension ByteBuffer {
    fileprivate mutating func decodeLogRange() throws(DecodingFailure) -> Range<UInt64> {
        guard let (start, end) = readMultipleIntegers(as: (UInt64, UInt64).self) else {
            throw .truncated("range of the log")
        }
        guard start <= end else { throw .invalid("range of the log") }
        return start..<end
    }
}
