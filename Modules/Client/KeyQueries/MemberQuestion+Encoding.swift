import Causality
import Coordinator
import Ring
import StateMachines

private enum Tag: UInt8 {
    case scan = 1
    case read, tail, differentView, busy, failed
}

extension MemberQuestion {
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .scan(let scan, let epoch):
            buffer.writeInteger(Tag.scan.rawValue)
            scan.partitions.encode(into: &buffer)
            buffer.writePrefixed(scan.range.start)
            buffer.write(bound: scan.range.end)
            for flag in [scan.isReversed, scan.includesValues] { buffer.writeFlag(flag) }
            buffer.writeNumber(scan.limit)
            epoch.encode(into: &buffer)
            guard !scan.known.isEmpty else { return }
            buffer.writeExtension(.knownCopies) { field in
                field.writeFields(byteLimit: 8 * scan.known.count) { for hash in scan.known { $0.writeInteger(hash) } }
            }
        case .read(let read):
            buffer.writeInteger(Tag.read.rawValue)
            if case .after(let position) = read.start {
                buffer.writeInteger(UInt8(2))
                position.encode(into: &buffer)
            } else {
                buffer.writeFlag(read.start == .beginning)
            }
            buffer.writePrefixed(read.prefix)
            buffer.writeNumber(read.limit)
        case .tail(let position, let isForFeeds):
            buffer.writeInteger(Tag.tail.rawValue)
            buffer.write(optional: position) { $1.encode(into: &$0) }
            buffer.writeFlag(isForFeeds)
        }
    }

    /// Decodes a question that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("question")) {
        case .scan:
            var scan: RangeScan = try RangeScan(
                partitions: PartitionSet(decoding: &buffer),
                range: KeyRange(start: buffer.decodeBound(), end: buffer.decodeOptionalBound()),
                isReversed: buffer.decodeFlag("direction"), includesValues: buffer.decodeFlag("values"),
                limit: buffer.decodeCount(limit: ListRequest.keyLimit, "limit"))
            let epoch: RingEpoch = try RingEpoch(decoding: &buffer)
            try buffer.decodeExtensions("question") { (tag, field) throws(DecodingFailure) in
                guard tag == .knownCopies else { return }
                guard (1...RangeScan.knownLimit).contains(field.readableBytes / 8) else { throw .invalid("hashes") }
                while let hash: UInt64 = field.readInteger() { scan.known.append(hash) }
            }
            self = .scan(scan, epoch: epoch)
        case .read:
            let start: LogRead.Start =
                switch try buffer.decodeInteger(as: UInt8.self, "start") {
                case 0: .now
                case 1: .beginning
                case 2: .after(try LogPosition(decoding: &buffer))
                default: throw .invalid("start")
                }
            self = .read(
                try LogRead(
                    from: start, prefix: buffer.decodeBound(),
                    limit: buffer.decodeCount(limit: ListRequest.keyLimit, "limit")))
        case .tail:
            self = try .tail(
                after: buffer.decodeOptional("position", LogPosition.init(decoding:)),
                isForFeeds: buffer.decodeFlag("feeds"))
        case .differentView, .busy, .failed, nil:
            throw .invalid("question")
        }
        try buffer.decodeExtensions("question")
    }
}

extension MemberAnswer {
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .scanned(let scanned):
            buffer.writeInteger(Tag.scan.rawValue)
            buffer.writeVarint(scanned.generation.number)
            scanned.epoch.encode(into: &buffer)
            buffer.write(bound: scanned.last)
            buffer.write(list: scanned.damage) { buffer, damage in
                buffer.writeInteger(damage.token)
                buffer.write(bound: damage.key)
            }
            buffer.write(scanned.entries)
        case .read(let page):
            buffer.writeInteger(Tag.read.rawValue)
            page.position.encode(into: &buffer)
            buffer.writeVarint(page.generation.number)
            page.epoch.encode(into: &buffer)
            buffer.writeFlag(page.isAtEnd)
            buffer.writeInteger(page.doubt.rawValue)
            buffer.write(list: page.reports) { buffer, report in
                buffer.writePrefixed(report.key)
                buffer.writeInteger(report.hash)
                report.position.encode(into: &buffer)
            }
        case .tail(let keys, let position):
            buffer.writeInteger(Tag.tail.rawValue)
            buffer.write(optional: keys) { buffer, keys in buffer.write(list: keys) { $0.writePrefixed($1) } }
            position.encode(into: &buffer)
        case .differentView(let epoch):
            buffer.writeInteger(Tag.differentView.rawValue)
            epoch.encode(into: &buffer)
        case .busy: buffer.writeInteger(Tag.busy.rawValue)
        case .failed: buffer.writeInteger(Tag.failed.rawValue)
        }
    }

    /// Decodes an answer that fills the buffer; keys and values are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("answer")) {
        case .scan: self = .scanned(try ScannedRange(decoding: &buffer))
        case .read: self = .read(try LogPage(decoding: &buffer))
        case .tail:
            let keys: [ByteBuffer]? = try buffer.decodeOptional("keys") { (buffer) throws(DecodingFailure) in
                try buffer.decodeList("keys") { (buffer) throws(DecodingFailure) in try buffer.decodeBound() }
            }
            self = .tail(keys, try LogPosition(decoding: &buffer))
        case .differentView: self = .differentView(try RingEpoch(decoding: &buffer))
        case .busy: self = .busy
        case .failed: self = .failed
        case nil: throw .invalid("answer")
        }
        try buffer.decodeExtensions("answer")
    }
}

extension ScannedRange {
    fileprivate init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init(generation: try buffer.decodeGeneration())
        (epoch, last) = (try RingEpoch(decoding: &buffer), try buffer.decodeOptionalBound())
        damage = try buffer.decodeList("damage") { (buffer) throws(DecodingFailure) in
            try Damage(token: buffer.decodeInteger("token"), key: buffer.decodeOptionalBound())
        }
        entries = try buffer.decodeStates()
    }
}

extension LogPage {
    fileprivate init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init(position: try LogPosition(decoding: &buffer), generation: try buffer.decodeGeneration())
        epoch = try RingEpoch(decoding: &buffer)
        (isAtEnd, doubt) = (try buffer.decodeFlag("end"), try buffer.decodeDoubt())
        reports = try buffer.decodeList("reports") { (buffer) throws(DecodingFailure) in
            try Report(
                key: buffer.decodeBound(), hash: buffer.decodeInteger("hash"), position: LogPosition(decoding: &buffer))
        }
    }
}
