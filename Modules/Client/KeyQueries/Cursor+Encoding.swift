import Causality
import Coordinator
import StateMachines

extension LogPosition {
    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(boot)
        buffer.writeVarint(sequence)
        buffer.write(optional: search) { buffer, search in
            buffer.writeVarint(search.end)
            buffer.writeInteger(search.token)
        }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init(boot: try buffer.decodeInteger("boot"), sequence: try buffer.decodeVarint("sequence number"))
        search = try buffer.decodeOptional("search") { (buffer) throws(DecodingFailure) in
            Search(end: try buffer.decodeVarint("sequence number"), token: try buffer.decodeInteger("token"))
        }
    }
}

extension ChangeCursor {
    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(clusterID)
        buffer.writeVarint(generation.number)
        buffer.writeNumber(formerMembers)
        buffer.write(list: sources) { buffer, source in
            buffer.writeMultipleIntegers(source.member, source.doubt.rawValue)
            source.position.encode(into: &buffer)
        }
        // The scope has the form of a delivery without due reports. Stored cursors have it so.
        let all: [Delivery] = deliveries + (scope.map { [Delivery($0)] } ?? [])
        buffer.write(list: all) { $0.writeMultipleIntegers($1.key, $1.hash, UInt8(clamping: $1.dueReports)) }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init(
            clusterID: try buffer.decodeInteger("cluster"), generation: try buffer.decodeGeneration(),
            formerMembers: try buffer.decodeCount(limit: 1 << 48, "former members"))
        sources = try buffer.decodeList("members", limit: Self.sourceLimit) { (buffer) throws(DecodingFailure) in
            let (member, doubt): (UInt64, LogDoubt) = (try buffer.decodeInteger("member"), try buffer.decodeDoubt())
            return Source(member: member, position: try LogPosition(decoding: &buffer), doubt: doubt)
        }
        deliveries = try buffer.decodeList("deliveries", limit: Self.deliveryLimit + 1, Delivery.init(decoding:))
        if let last = deliveries.last, last.dueReports == 0 {
            scope = Scope(length: last.key, hash: last.hash)
            deliveries.removeLast()
        }
    }
}

extension ChangeCursor.Delivery {
    fileprivate init(_ scope: ChangeCursor.Scope) {
        (key, hash, dueReports) = (scope.length, scope.hash, 0)
    }

    fileprivate init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        key = try buffer.decodeInteger("hash of a key")
        hash = try buffer.decodeInteger("hash of an object")
        dueReports = Int(try buffer.decodeInteger(as: UInt8.self, "reports"))
    }
}

extension RangeCursor {
    func encode(into buffer: inout ByteBuffer) {
        buffer.write(bound: key)
        buffer.write(optional: changes) { $1.encode(into: &$0) }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        key = try buffer.decodeOptional("key") { (buffer) throws(DecodingFailure) in
            try buffer.decodePrefixed(limit: RequestLimits.keyBytes, "key")
        }
        changes = try buffer.decodeOptional("cursor", ChangeCursor.init(decoding:))
    }
}
