import StateMachines

// id 16 bytes | version u64 | boot ID u64 | state u8 | ports 3 × u16 | weight u32 | name | host | zone | software
// version, each after its length | holdings | number of boot IDs u8, boot IDs u64 | directive, 9 bytes or more. All but
// the last two are the member's own fields. The highest bit of the state announces a generation u16 after the weight.

extension Member {
    private static let generationFlag: UInt8 = 0x80

    /// Writes the record in its canonical form: about 100 bytes plus the holdings.
    public func encode(into buffer: inout ByteBuffer) {
        encodeOwnWord(into: &buffer)
        buffer.writeInteger(UInt8(bootIDs.count))
        for bootID in bootIDs {
            buffer.writeInteger(bootID)
        }
        directive.encode(into: &buffer)
    }

    /// The canonical form of the record.
    var form: ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(256)
        encode(into: &buffer)
        return buffer
    }

    func encodeOwnWord(into buffer: inout ByteBuffer) {
        buffer.writeNodeID(id)
        let code = state.rawValue | (generation > 0 ? Self.generationFlag : 0)
        buffer.writeMultipleIntegers(version, bootID, code, port, httpPort, respPort, weight)
        if generation > 0 { buffer.writeInteger(generation) }
        buffer.writePrefixed(name)
        buffer.writePrefixed(host)
        buffer.writePrefixed(zone)
        buffer.writePrefixed(softwareVersion)
        holdings.encode(into: &buffer)
    }

    /// Reads what ``encode(into:)`` wrote, and rejects what ``check()`` rejects.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let id = try buffer.decodeNodeID("a member's id")
        let version = try buffer.decodeInteger(as: UInt64.self, "a member's version")
        let bootID = try buffer.decodeInteger(as: UInt64.self, "a member's boot ID")
        let code = try buffer.decodeInteger(as: UInt8.self, "a member's state")
        guard let state = MemberState(rawValue: code & ~Self.generationFlag) else { throw .invalid("a member's state") }
        let port = try buffer.decodeInteger(as: UInt16.self, "a member's port")
        let httpPort = try buffer.decodeInteger(as: UInt16.self, "a member's HTTP port")
        let respPort = try buffer.decodeInteger(as: UInt16.self, "a member's RESP port")
        let weight = try buffer.decodeInteger(as: UInt32.self, "a member's weight")
        var generation: UInt16 = 0
        if code & Self.generationFlag != 0 {
            generation = try buffer.decodeInteger("a member's generation")
            guard generation > 0 else { throw .invalid("a member's generation") }
        }
        let name = try buffer.decodePrefixedString(limit: Self.nameByteLimit, "a member's name")
        let host = try buffer.decodePrefixedString(limit: Self.hostByteLimit, "a member's host")
        let zone = try buffer.decodePrefixedString(limit: Self.nameByteLimit, "a member's zone")
        let software = try buffer.decodePrefixedString(limit: Self.nameByteLimit, "a member's software version")
        let holdings = try PartitionSet(decoding: &buffer)
        var bootIDs: [UInt64] = []
        for _ in 0..<(try buffer.decodeInteger(as: UInt8.self, "the number of a member's boot IDs")) {
            let next = try buffer.decodeInteger(as: UInt64.self, "a member's boot IDs")
            guard bootIDs.count < Self.bootIDLimit, bootIDs.last.map({ $0 < next }) ?? true else {
                throw .invalid("a member's boot IDs")
            }
            bootIDs.append(next)
        }
        guard !bootIDs.isEmpty else { throw .invalid("a member's boot IDs") }
        let directive = try Directive(decoding: &buffer)
        self.init(
            id: id, name: name, host: host, port: port, httpPort: httpPort, respPort: respPort, zone: zone,
            weight: weight, state: state, holdings: holdings, softwareVersion: software, version: version,
            bootID: bootID, directive: directive)
        self.bootIDs = bootIDs
        self.generation = generation
        try check()
    }
}
