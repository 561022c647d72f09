import Ring
import StateMachines

// A tag of one byte, the sender's ring epoch in 16, then the fields of the tag.
//
//     1   pull       from 8 bytes, byte limit varint, partitions as in PartitionSet+Encoding
//     2   offer      partition varint, number of keys varint ≤ 4096, for each its token and hash: 16 bytes
//     3   deliver    the entries as one ZlibBatch
//     4   inspect    the query as in CopyQuery+Encoding
//     5   direct     1 byte: 1 compare, 2 pause, 3 resume, 4 reap, 5 pause reaping, 6 resume reaping
//     6   reap       the request as in ReapRequest+Encoding
//     7   digest     partition varint, number of keys varint ≤ 4096, first token, last token and digest: 24 bytes
//     8   bulk       the request as in BulkRequest+Encoding
//
// Extension field of a pull: the known entries, as the last token that they cover in 8 bytes, their number, and for
// each its token and hash. Only written if there is a limit or an entry.

extension HandoffRequest {
    private enum Tag: UInt8 {
        case pull = 1
        case offer, deliver, inspect, direct, reap, offerDigest, bulk
    }

    /// Writes the request; delivered entries are compressed as one batch.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .pull(let request):
            buffer.writeInteger(Tag.pull.rawValue)
            request.epoch.encode(into: &buffer)
            buffer.writeInteger(request.from)
            buffer.writeNumber(request.byteLimit)
            request.partitions.encode(into: &buffer)
            if request.known != KnownEntries() {
                buffer.writeExtension(.knownEntries) { field in
                    field.writeInteger(request.known.through)
                    OfferRequest.encode(request.known.entries, into: &field)
                }
            }
            if let placement = request.placement { buffer.writeExtension(.placement) { $0.writeInteger(placement) } }
        case .bulk(let request):
            buffer.writeInteger(Tag.bulk.rawValue)
            request.epoch.encode(into: &buffer)
            request.encode(into: &buffer)
        case .offer(let request):
            buffer.writeInteger(Tag.offer.rawValue)
            request.epoch.encode(into: &buffer)
            buffer.writeVarint(UInt64(request.partition.index))
            OfferRequest.encode(request.entries, into: &buffer)
        case .offerDigest(let offer):
            buffer.writeInteger(Tag.offerDigest.rawValue)
            offer.epoch.encode(into: &buffer)
            buffer.writeVarint(UInt64(offer.partition.index))
            buffer.writeNumber(offer.entryCount)
            buffer.writeMultipleIntegers(offer.tokens.lowerBound, offer.tokens.upperBound, offer.digest)
        case .deliver(let entries, let epoch):
            buffer.writeInteger(Tag.deliver.rawValue)
            epoch.encode(into: &buffer)
            TransferEntry.encode(entries, into: &buffer)
        case .inspect(let query, let epoch):
            buffer.writeInteger(Tag.inspect.rawValue)
            epoch.encode(into: &buffer)
            query.encode(into: &buffer)
        case .direct(let command, let epoch):
            buffer.writeInteger(Tag.direct.rawValue)
            epoch.encode(into: &buffer)
            buffer.writeInteger(command.rawValue)
        case .reap(let request, let epoch):
            buffer.writeInteger(Tag.reap.rawValue)
            epoch.encode(into: &buffer)
            request.encode(into: &buffer)
        }
    }

    /// Decodes a request that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try buffer.decodeInteger("handoff request")) else {
            throw .invalid("handoff request")
        }
        let epoch = try RingEpoch(decoding: &buffer)
        switch tag {
        case .pull:
            let from = try buffer.decodeInteger(as: UInt64.self, "token")
            let byteLimit = try buffer.decodeNumber("byte limit")
            var request = PullRequest(
                partitions: try PartitionSet(decoding: &buffer), from: from, byteLimit: byteLimit, epoch: epoch)
            try buffer.decodeExtensions("handoff request") { (tag, field) throws(DecodingFailure) in
                if tag == .placement { request.placement = try field.decodeInteger(as: UInt64.self, "placement") }
                guard tag == .knownEntries else { return }
                let through = try field.decodeInteger(as: UInt64.self, "last known token")
                request.known = KnownEntries(try OfferRequest.decodeEntries(from: &field), through: through)
            }
            self = .pull(request)
        case .bulk:
            self = .bulk(try BulkRequest(decoding: &buffer, epoch: epoch))
        case .offer:
            let partition = try PartitionID(decoding: &buffer)
            self = .offer(
                OfferRequest(
                    partition: partition, entries: try OfferRequest.decodeEntries(from: &buffer), epoch: epoch))
        case .offerDigest:
            self = .offerDigest(try OfferDigest(decoding: &buffer, epoch: epoch))
        case .deliver:
            self = .deliver(entries: try TransferEntry.decode(from: &buffer), epoch: epoch)
        case .inspect:
            self = .inspect(try CopyQuery(decoding: &buffer), epoch: epoch)
        case .direct:
            guard let command = RepairCommand(rawValue: try buffer.decodeInteger("repair command")) else {
                throw .invalid("repair command")
            }
            self = .direct(command, epoch: epoch)
        case .reap:
            self = .reap(try ReapRequest(decoding: &buffer), epoch: epoch)
        }
        try buffer.decodeExtensions("handoff request")
    }
}

extension OfferRequest {
    static func encode(_ entries: [Entry], into buffer: inout ByteBuffer) {
        buffer.writeNumber(entries.count)
        buffer.writeFields(byteLimit: 16 * entries.count) { writer in
            for entry in entries {
                writer.writeInteger(entry.token)
                writer.writeInteger(entry.hash)
            }
        }
    }

    static func decodeEntries(
        from buffer: inout ByteBuffer, limit: Int = HandoffLimits.offerEntries
    ) throws(DecodingFailure) -> [Entry] {
        let count = try buffer.decodeCount(limit: limit, "keys of an offer")
        var entries: [Entry] = []
        // Reserve memory for the bytes that were received, not for the count that they claim.
        entries.reserveCapacity(min(count, buffer.readableBytes / 16))
        for _ in 0..<count {
            guard let (token, hash) = buffer.readMultipleIntegers(as: (UInt64, UInt64).self) else {
                throw .truncated("key of an offer")
            }
            entries.append(Entry(token: token, hash: hash))
        }
        return entries
    }
}

extension OfferDigest {
    fileprivate init(decoding buffer: inout ByteBuffer, epoch: RingEpoch) throws(DecodingFailure) {
        let partition = try PartitionID(decoding: &buffer)
        let count = try buffer.decodeCount(limit: HandoffLimits.offerEntries, "keys of an offer")
        guard let (first, last, digest) = buffer.readMultipleIntegers(as: (UInt64, UInt64, UInt64).self) else {
            throw .truncated("digest of an offer")
        }
        guard first <= last else { throw .invalid("tokens of an offer") }
        self.init(partition: partition, tokens: first...last, entryCount: count, digest: digest, epoch: epoch)
    }
}

extension PartitionID {
    /// Decodes a varint that is below the maximum number of partitions of a ring.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let index = try buffer.decodeCount(limit: RingConfiguration.partitionLimits.upperBound - 1, "partition")
        self.init(index: UInt32(index))
    }
}
