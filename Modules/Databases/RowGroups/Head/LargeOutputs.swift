import StateMachines

/// The outputs for which a head has no room, in a tree of their own. So a large job that was taken from a queue reaches
/// its client after a failover, too.
///
///     key   sender 8 · request 8 · part 1
struct LargeOutputs {
    private static let leastPartBytes: Int = 256 << 10

    let rows: GroupRows

    func add(_ output: ByteBuffer, of request: RequestID) throws(GroupFailure) {
        var rest: ByteBuffer = output
        let partBytes = max(Self.leastPartBytes, output.readableBytes / 256 + 1)
        for part in 0...output.readableBytes / partBytes {
            var key: ByteBuffer = Self.keys(of: request).start
            key.writeInteger(UInt8(part))
            try rows.set(key, to: rest.readSlice(length: partBytes) ?? rest)
        }
    }

    func output(of request: RequestID) throws(GroupFailure) -> ByteBuffer? {
        let parts: [GroupRows.Row] = try rows.rows(in: Self.keys(of: request), limit: .max)
        return parts.isEmpty ? nil : parts.reduce(into: ByteBuffer()) { $0.writeImmutableBuffer($1.value) }
    }

    /// Removes the outputs of some requests, unless they are still needed. With the last one, any leftovers go.
    func remove(_ requests: [RequestID], keeping needed: Set<RequestID>) throws(GroupFailure) {
        guard !needed.isEmpty else { return try rows.clear() }
        for request in requests where !needed.contains(request) { try rows.remove(Self.keys(of: request)) }
    }

    private static func keys(of request: RequestID) -> KeyRange {
        var prefix: ByteBuffer = ByteBuffer(capacity: 17)
        prefix.writeMultipleIntegers(request.sender, request.number)
        return KeyRange(prefix: prefix)
    }
}
