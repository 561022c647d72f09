import StateMachines

/// A message from a sender to a runner. Each gets one ``GroupAnswer``, unless the connection is lost.
package struct GroupQuestion: Equatable, Sendable {
    /// One attempt to have a request run.
    struct Attempt: Equatable, Sendable {
        let number: UInt64
        let ticket: Ticket?
        let program: ByteBuffer
        /// The time since the request has arrived at its sender.
        let age: Duration
        /// What is left of its patience, and of all of its time.
        let patience: Duration
        let lifetime: Duration
        /// Whether the client is gone, so that the attempt only fetches the receipt of an earlier one.
        var isWithdrawn: Bool = false
        var isDeferred: Bool = false
    }

    enum Kind: Equatable, Sendable {
        case ping
        /// Asks for a new ticket. The numbers are those of the requests whose receipts the sender may still need.
        case renew(epoch: UInt64, keeping: [UInt64])
        case run(Attempt)
        case withdraw(number: UInt64)
    }

    package let group: ByteBuffer
    let sender: UInt64
    package let call: UInt64
    /// The requests whose receipts can go.
    let acknowledged: [UInt64]
    let kind: Kind
}

/// A runner's answer to a ``GroupQuestion``.
package struct GroupAnswer: Equatable, Sendable {
    enum Kind: Equatable, Sendable {
        case pong
        case renewed(Ticket)
        case done(ByteBuffer, hasReceipt: Bool)
        /// An earlier attempt was applied, and the pages with its output are lost.
        case outputIsLost
        /// No attempt was applied, and the program has failed.
        case failed(GroupFailure)
        /// This attempt was not applied, because its ticket is void or missing.
        case needsTicket
        /// This attempt was not applied. A runner that is at work also answers a ping with `busy`.
        case declined(GroupFailure)
        /// This attempt may have been applied, or may still be.
        case interrupted(GroupFailure)
    }

    let group: ByteBuffer
    let call: UInt64
    let kind: Kind

    /// What can be sent in its place if the connection is full: a large output of a read gives way to a refusal.
    package var shortened: GroupAnswer {
        guard case .done(let output, hasReceipt: false) = kind, output.readableBytes > 64 << 10 else { return self }
        return GroupAnswer(group: group, call: call, kind: .failed(.busy))
    }
}

extension GroupQuestion {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        group = try buffer.decodePrefixed(limit: GroupLimits.nameBytes, "group")
        sender = try buffer.decodeInteger("sender")
        call = try buffer.decodeInteger("call")
        acknowledged = try buffer.decodeNumbers()
        let tag: UInt8 = try buffer.decodeInteger("question")
        switch tag {
        case 0: kind = .ping
        case 1: kind = try .renew(epoch: buffer.decodeVarint("epoch"), keeping: buffer.decodeNumbers())
        case 2, 4, 5:
            // A request may wait for long, and must not keep the connection's buffer alive.
            kind = try .run(
                Attempt(
                    number: buffer.decodeVarint("request"),
                    ticket: buffer.decodeFlag("ticket") ? Ticket(decoding: &buffer) : nil,
                    program: buffer.decodePrefixed(limit: GroupLimits.largestMessageBytes, "program").detached,
                    age: buffer.decodeTime(), patience: buffer.decodeTime(), lifetime: buffer.decodeTime(),
                    isWithdrawn: tag == 4, isDeferred: tag == 5))
        case 3: kind = try .withdraw(number: buffer.decodeVarint("request"))
        default: throw .invalid("question")
        }
        try buffer.decodeEnd("question")
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(group)
        buffer.writeMultipleIntegers(sender, call)
        buffer.write(numbers: acknowledged)
        switch kind {
        case .ping:
            buffer.writeInteger(UInt8(0))
        case .renew(let epoch, let keeping):
            buffer.writeInteger(UInt8(1))
            buffer.writeVarint(epoch)
            buffer.write(numbers: keeping)
        case .run(let attempt):
            buffer.writeInteger(UInt8(attempt.isWithdrawn ? 4 : attempt.isDeferred ? 5 : 2))
            buffer.writeVarint(attempt.number)
            buffer.writeFlag(attempt.ticket != nil)
            attempt.ticket?.encode(into: &buffer)
            buffer.writePrefixed(attempt.program)
            for time in [attempt.age, attempt.patience, attempt.lifetime] {
                buffer.writeVarint(UInt64(time.nanoseconds))
            }
        case .withdraw(let number):
            buffer.writeInteger(UInt8(3))
            buffer.writeVarint(number)
        }
    }
}

extension GroupAnswer {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        group = try buffer.decodePrefixed(limit: GroupLimits.nameBytes, "group")
        call = try buffer.decodeInteger("call")
        switch try buffer.decodeInteger(as: UInt8.self, "answer") {
        case 0: kind = .pong
        case 1: kind = try .renewed(Ticket(decoding: &buffer))
        case 2:
            kind = try .done(
                buffer.decodePrefixed(limit: GroupLimits.largestMessageBytes, "output"),
                hasReceipt: buffer.decodeFlag("receipt"))
        case 3: kind = .outputIsLost
        case 4: kind = try .failed(buffer.decodeFailure())
        case 5: kind = .needsTicket
        case 6: kind = try .declined(buffer.decodeFailure())
        case 7: kind = try .interrupted(buffer.decodeFailure())
        default: throw .invalid("answer")
        }
        try buffer.decodeEnd("answer")
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(group)
        buffer.writeInteger(call)
        switch kind {
        case .pong:
            buffer.writeInteger(UInt8(0))
        case .renewed(let ticket):
            buffer.writeInteger(UInt8(1))
            ticket.encode(into: &buffer)
        case .done(let output, let hasReceipt):
            buffer.writeInteger(UInt8(2))
            buffer.writePrefixed(output)
            buffer.writeFlag(hasReceipt)
        case .outputIsLost: buffer.writeInteger(UInt8(3))
        case .failed(let failure): buffer.write(failure, tag: 4)
        case .needsTicket: buffer.writeInteger(UInt8(5))
        case .declined(let failure): buffer.write(failure, tag: 6)
        case .interrupted(let failure): buffer.write(failure, tag: 7)
        }
    }
}

extension ByteBuffer {
    fileprivate mutating func write(numbers: [UInt64]) {
        writeVarint(UInt64(numbers.count))
        for number in numbers { writeVarint(number) }
    }

    fileprivate mutating func decodeNumbers() throws(DecodingFailure) -> [UInt64] {
        var numbers: [UInt64] = []
        for _ in 0..<(try decodeCount(limit: GroupLimits.requests, "requests")) {
            numbers.append(try decodeVarint("request"))
        }
        return numbers
    }

    fileprivate mutating func decodeTime() throws(DecodingFailure) -> Duration {
        .nanoseconds(try decodeCount(limit: 1 << 61, "time"))
    }

    fileprivate mutating func write(_ failure: GroupFailure, tag: UInt8) {
        writeMultipleIntegers(tag, failure.kind.rawValue)
        writePrefixed(failure.reason)
    }

    fileprivate mutating func decodeFailure() throws(DecodingFailure) -> GroupFailure {
        guard let kind = GroupFailure.Kind(rawValue: try decodeInteger("failure")) else { throw .invalid("failure") }
        return GroupFailure(kind, try decodePrefixedString(limit: GroupLimits.messageBytes, "reason"))
    }
}
