import Ring
import StateMachines

// A query and its report have the same tag of one byte. Partitions are as in PartitionSet+Encoding. A list is its
// length as a varint, then its elements. An entry is a token and a hash; these, seeds and digests have 8 bytes each.
// Other numbers are varints.
//
//     tag          query                                    report
//     1  digests   partitions, group size                   number of entries, list of digests
//     2  cells     partitions, first index, count, seed     number of entries, digest, list of cells: an entry, a
//                                                           checksum of 4 bytes and a count of 1
//     3  list      partitions, first token, limit           list of entries, 0 or 1 and the next token
//     4  missing   list of entries                          list of indices
//     5  load      list of entries, byte limit              number of entries covered, the objects as one ZlibBatch
//     6  describe  token                                    whether damaged and whether quarantined, a byte each;
//                                                           list of node IDs, the objects likewise
//     7  survey    sequence number                          as in ReapRequest+Encoding
//     8  keys      as in KeyScan+Encoding                   as in KeyScan+Encoding

private enum Tag: UInt8 {
    case digests = 1
    case cells, list, missing, load, describe, survey, keys
}

extension CopyQuery {
    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .digests(let partitions, let groupSize):
            buffer.writeInteger(Tag.digests.rawValue)
            partitions.encode(into: &buffer)
            buffer.writeNumber(groupSize)
        case .cells(let partitions, let range, let seed):
            buffer.writeInteger(Tag.cells.rawValue)
            partitions.encode(into: &buffer)
            buffer.writeNumber(range.lowerBound)
            buffer.writeNumber(range.count)
            buffer.writeInteger(seed)
        case .list(let partitions, let from, let limit):
            buffer.writeInteger(Tag.list.rawValue)
            partitions.encode(into: &buffer)
            buffer.writeInteger(from)
            buffer.writeNumber(limit)
        case .missing(let entries):
            buffer.writeInteger(Tag.missing.rawValue)
            OfferRequest.encode(entries, into: &buffer)
        case .load(let entries, let byteLimit):
            buffer.writeInteger(Tag.load.rawValue)
            OfferRequest.encode(entries, into: &buffer)
            buffer.writeNumber(byteLimit)
        case .describe(let token):
            buffer.writeMultipleIntegers(Tag.describe.rawValue, token)
        case .survey(let sequence):
            buffer.writeInteger(Tag.survey.rawValue)
            buffer.writeVarint(sequence)
        case .keys(let scan):
            buffer.writeInteger(Tag.keys.rawValue)
            scan.encode(into: &buffer)
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("query about copies")) {
        case .digests:
            let partitions = try PartitionSet(decoding: &buffer)
            self = .digests(partitions, groupSize: try buffer.decodeCount(limit: partitions.capacity, "group size"))
        case .cells:
            let partitions = try PartitionSet(decoding: &buffer)
            guard partitions.count <= Self.partitionLimit else {
                throw .tooLarge("partitions to encode", limit: Self.partitionLimit)
            }
            let first = try buffer.decodeCount(limit: Self.itemLimit, "first cell")
            let count = try buffer.decodeCount(limit: Self.itemLimit - first, "cells")
            self = .cells(partitions, first..<(first + count), seed: try buffer.decodeInteger("seed"))
        case .list:
            self = .list(
                try PartitionSet(decoding: &buffer), from: try buffer.decodeInteger("token"),
                limit: try buffer.decodeCount(limit: HandoffLimits.offerEntries, "entries to list"))
        case .missing:
            self = .missing(try OfferRequest.decodeEntries(from: &buffer, limit: Self.itemLimit))
        case .load:
            self = .load(
                try OfferRequest.decodeEntries(from: &buffer), byteLimit: try buffer.decodeNumber("byte limit"))
        case .describe:
            self = .describe(token: try buffer.decodeInteger("token"))
        case .survey:
            self = .survey(since: try buffer.decodeVarint("sequence number"))
        case .keys:
            self = .keys(try KeyScan(decoding: &buffer))
        case nil:
            throw .invalid("query about copies")
        }
    }
}

extension CopyReport {
    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .digests(let digests, let entryCount):
            buffer.writeInteger(Tag.digests.rawValue)
            buffer.writeNumber(entryCount)
            buffer.writeNumber(digests.count)
            for digest in digests { buffer.writeInteger(digest) }
        case .cells(let cells, let digest, let entryCount):
            buffer.writeInteger(Tag.cells.rawValue)
            buffer.writeNumber(entryCount)
            buffer.writeInteger(digest)
            buffer.writeNumber(cells.count)
            for cell in cells { buffer.writeMultipleIntegers(cell.sum.token, cell.sum.hash, cell.checksum, cell.count) }
        case .listed(let entries, let next):
            buffer.writeInteger(Tag.list.rawValue)
            OfferRequest.encode(entries, into: &buffer)
            buffer.writeInteger(UInt8(next == nil ? 0 : 1))
            if let next { buffer.writeInteger(next) }
        case .missing(let indices):
            buffer.writeInteger(Tag.missing.rawValue)
            buffer.writeNumber(indices.count)
            for index in indices { buffer.writeNumber(index) }
        case .loaded(let entries, let count):
            buffer.writeInteger(Tag.load.rawValue)
            buffer.writeNumber(count)
            TransferEntry.encode(entries, into: &buffer)
        case .surveyed(let survey):
            buffer.writeInteger(Tag.survey.rawValue)
            survey.encode(into: &buffer)
        case .keys(let scanned):
            buffer.writeInteger(Tag.keys.rawValue)
            scanned.encode(into: &buffer)
        case .described(let entries, let isDamaged, let recipients, let isQuarantined):
            buffer.writeMultipleIntegers(Tag.describe.rawValue, UInt8(isDamaged ? 1 : 0), UInt8(isQuarantined ? 1 : 0))
            buffer.writeNumber(recipients.count)
            for node in recipients { buffer.writeNodeID(node) }
            TransferEntry.encode(entries, into: &buffer)
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("report about copies")) {
        case .digests:
            let entryCount = try buffer.decodeNumber("entries")
            var digests: [UInt64] = []
            for _ in 0..<(try buffer.decodeCount(limit: RingConfiguration.partitionLimits.upperBound, "digests")) {
                digests.append(try buffer.decodeInteger("digest"))
            }
            self = .digests(digests, entryCount: entryCount)
        case .cells:
            let entryCount = try buffer.decodeNumber("entries")
            let digest: UInt64 = try buffer.decodeInteger("digest")
            var cells: [Cell<OfferRequest.Entry>] = []
            for _ in 0..<(try buffer.decodeCount(limit: CopyQuery.itemLimit, "cells")) {
                guard
                    let (token, hash, checksum, count) = buffer.readMultipleIntegers(
                        as: (UInt64, UInt64, UInt32, Int8).self)
                else { throw .truncated("cell") }
                cells.append(Cell(sum: OfferRequest.Entry(token: token, hash: hash), checksum: checksum, count: count))
            }
            self = .cells(cells, digest: digest, entryCount: entryCount)
        case .list:
            let entries = try OfferRequest.decodeEntries(from: &buffer, limit: CopyQuery.itemLimit / 2)
            let hasNext = try buffer.decodeFlag("next token")
            self = .listed(entries, next: hasNext ? try buffer.decodeInteger(as: UInt64.self, "next token") : nil)
        case .missing:
            self = .missing(try HandoffResponse.decodePlaces(from: &buffer, limit: CopyQuery.itemLimit))
        case .load:
            let count = try buffer.decodeCount(limit: HandoffLimits.offerEntries, "entries covered")
            self = .loaded(try TransferEntry.decode(from: &buffer), count: count)
        case .describe:
            let isDamaged = try buffer.decodeFlag("damaged")
            let isQuarantined = try buffer.decodeFlag("quarantined")
            var recipients: [NodeID] = []
            for _ in 0..<(try buffer.decodeCount(limit: 64, "hints")) {
                recipients.append(try buffer.decodeNodeID("recipient"))
            }
            self = .described(
                try TransferEntry.decode(from: &buffer), isDamaged: isDamaged, hintRecipients: recipients,
                isQuarantined: isQuarantined)
        case .survey:
            self = .surveyed(try StoreSurvey(decoding: &buffer))
        case .keys:
            self = .keys(try ScannedKeys(decoding: &buffer))
        case nil:
            throw .invalid("report about copies")
        }
    }
}
