import Ring
import StateMachines

// A tag of one byte, then its fields.
//
//     1   pulled, more follows   next token 8 bytes, bytes left varint, rejected partitions as in
//                                PartitionSet+Encoding, the entries as one ZlibBatch
//     2   pulled, the last       bytes left, rejected partitions, entries
//     3   wanted                 number varint ≤ 4096, then each index into the offer as a varint, ascending
//     4   delivered
//     5   wrong epoch            16 bytes: measure, digest
//     6   busy
//     7   failed
//     8   inspected              the report as in CopyQuery+Encoding
//     9   bulk                   the response as in BulkRequest+Encoding
//
// Extension field of a pulled batch: the damaged partitions, as in PartitionSet+Encoding. Of a survey: what a node
// that catches up has to know.

extension HandoffResponse {
    private enum Tag: UInt8 {
        case pulled = 1
        case pulledLast, wanted, delivered, differentView, busy, failed, inspected, bulk
    }

    /// Writes the response; pulled entries are compressed as one batch.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .pulled(let batch):
            if let next = batch.next {
                buffer.writeMultipleIntegers(Tag.pulled.rawValue, next)
            } else {
                buffer.writeInteger(Tag.pulledLast.rawValue)
            }
            buffer.writeVarint(batch.bytesLeft)
            batch.refused.encode(into: &buffer)
            TransferEntry.encode(batch.entries, into: &buffer)
            if !batch.damaged.isEmpty {
                buffer.writeExtension(.damagedPartitions) { batch.damaged.encode(into: &$0) }
            }
        case .bulk(let response):
            buffer.writeInteger(Tag.bulk.rawValue)
            response.encode(into: &buffer)
        case .wanted(let places):
            buffer.writeInteger(Tag.wanted.rawValue)
            buffer.writeNumber(places.count)
            for place in places {
                buffer.writeNumber(place)
            }
        case .delivered:
            buffer.writeInteger(Tag.delivered.rawValue)
        case .differentView(let epoch):
            buffer.writeInteger(Tag.differentView.rawValue)
            epoch.encode(into: &buffer)
        case .busy:
            buffer.writeInteger(Tag.busy.rawValue)
        case .failed:
            buffer.writeInteger(Tag.failed.rawValue)
        case .inspected(let report):
            buffer.writeInteger(Tag.inspected.rawValue)
            report.encode(into: &buffer)
            if case .surveyed(let survey) = report, let epoch = survey.adoptedEpoch {
                buffer.writeExtension(.registers) { field in
                    field.writeInteger(UInt8(survey.hasRegisters ? 1 : 0))
                    epoch.encode(into: &field)
                }
                if survey.hasGroups { buffer.writeExtension(.groups) { _ in } }
            }
        }
    }

    /// Decodes a response that fills the buffer. Wanted indices must be ascending, so that none occurs twice.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try buffer.decodeInteger("handoff response")) else {
            throw .invalid("handoff response")
        }
        switch tag {
        case .pulled:
            let next = try buffer.decodeInteger(as: UInt64.self, "next token")
            self = .pulled(try PulledBatch(decoding: &buffer, next: next))
        case .pulledLast:
            self = .pulled(try PulledBatch(decoding: &buffer, next: nil))
        case .bulk:
            self = .bulk(try BulkResponse(decoding: &buffer))
        case .wanted:
            self = .wanted(try Self.decodePlaces(from: &buffer, limit: HandoffLimits.offerEntries))
        case .delivered:
            self = .delivered
        case .differentView:
            self = .differentView(try RingEpoch(decoding: &buffer))
        case .busy:
            self = .busy
        case .failed:
            self = .failed
        case .inspected:
            self = .inspected(try CopyReport(decoding: &buffer))
        }
        try buffer.decodeExtensions("handoff response") { (tag, field) throws(DecodingFailure) in
            guard case .inspected(.surveyed(var survey)) = self else { return }
            if tag == .registers {
                survey.hasRegisters = try field.decodeFlag("registers")
                survey.adoptedEpoch = try RingEpoch(decoding: &field)
            }
            if tag == .groups, survey.adoptedEpoch != nil { survey.hasGroups = true }
            self = .inspected(.surveyed(survey))
        }
    }

    static func decodePlaces(from buffer: inout ByteBuffer, limit: Int) throws(DecodingFailure) -> [Int] {
        let count = try buffer.decodeCount(limit: limit, "wanted indices")
        var places: [Int] = []
        places.reserveCapacity(min(count, buffer.readableBytes))
        for _ in 0..<count {
            let place = try buffer.decodeCount(limit: limit - 1, "wanted index")
            if let last = places.last, place <= last { throw .invalid("order of wanted indices") }
            places.append(place)
        }
        return places
    }
}

extension PulledBatch {
    fileprivate init(decoding buffer: inout ByteBuffer, next: UInt64?) throws(DecodingFailure) {
        let bytesLeft = try buffer.decodeVarint("bytes left")
        let refused = try PartitionSet(decoding: &buffer)
        self.init(
            entries: try TransferEntry.decode(from: &buffer), next: next, refused: refused, bytesLeft: bytesLeft)
        try buffer.decodeExtensions("handoff response") { (tag, field) throws(DecodingFailure) in
            if tag == .damagedPartitions { damaged = try PartitionSet(decoding: &field) }
        }
    }
}
