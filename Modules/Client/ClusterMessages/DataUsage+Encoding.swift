import StateMachines

// The sizes are not sent, because the node that is asked measures them.
//
//     is a table 1 · name s · requests, errors and failures in ten seconds 3 × n · p99 in microseconds, or 0 n
extension DataUsage {
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeFlag(kind == .table)
        buffer.writePrefixed(name)
        for rate in [requestsPerSecond, errorsPerSecond, failuresPerSecond] {
            buffer.writeNumber(Int((rate * 10).rounded()))
        }
        buffer.writeNumber(p99Microseconds ?? 0)
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let isTable = try buffer.decodeFlag("kind of data")
        let name = try buffer.decodePrefixedString(limit: 255, "name")
        self.init(isTable ? .table : .database, name: name)
        requestsPerSecond = Double(try buffer.decodeCount(limit: 1 << 40, "requests")) / 10
        errorsPerSecond = Double(try buffer.decodeCount(limit: 1 << 40, "errors")) / 10
        failuresPerSecond = Double(try buffer.decodeCount(limit: 1 << 40, "failures")) / 10
        let latency = try buffer.decodeNumber("latency")
        p99Microseconds = latency == 0 ? nil : latency
    }
}
