import PlantedBugs
import StateMachines

/// A sender's permission to write. It holds until the sender asks for another one, or its session ends.
struct Ticket: Equatable, Sendable {
    /// A random number of the session. While it stays the same, no receipt was lost.
    let session: UInt64
    let epoch: UInt64
}

extension Ticket {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        session = try buffer.decodeInteger(as: UInt64.self, "session")
        epoch = try buffer.decodeVarint("epoch")
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(session)
        buffer.writeVarint(epoch)
    }
}

/// Names a request in all of its attempts.
struct RequestID: Hashable, Sendable {
    let sender: UInt64
    let number: UInt64
}

/// What a head keeps so that a repeated request is not applied again (Ongaro, "Consensus: Bridging Theory and
/// Practice", 6.3).
struct Sessions: Equatable, Sendable {
    /// The proof that a request was applied.
    struct Receipt: Equatable, Sendable {
        let number: UInt64
        /// `nil` if it is among the ``LargeOutputs``.
        let output: ByteBuffer?
    }

    struct Session: Equatable, Sendable {
        let sender: UInt64
        var ticket: Ticket
        var receipts: [Receipt] = []
    }

    /// The sessions, in the order in which they got their tickets.
    private(set) var all: [Session] = []
    private(set) var receiptCount: Int = 0
    private var outputBytes: Int = 0

    func admits(_ ticket: Ticket, of sender: UInt64) -> Bool {
        guard let current = all.first(where: { $0.sender == sender })?.ticket else { return false }
        return current == ticket || PlantedBug.oldTicketIsAdmitted.isPlanted && current.session == ticket.session
    }

    func receipt(of request: RequestID) -> Receipt? {
        all.first { $0.sender == request.sender }?.receipts.first { $0.number == request.number }
    }

    /// Voids a sender's ticket, and its receipts but those of some requests. Returns the new ticket, which is `offer`
    /// if there was no session; `nil` if the sender has a later one.
    mutating func renew(_ offer: Ticket, of sender: UInt64, keeping numbers: Set<UInt64>, limit: Int) -> Ticket? {
        var session: Session = Session(sender: sender, ticket: offer)
        if let index = all.firstIndex(where: { $0.sender == sender }) {
            guard all[index].ticket.epoch < offer.epoch else { return nil }
            session = all.remove(at: index)
            session.ticket = Ticket(session: session.ticket.session, epoch: offer.epoch)
            session.receipts.removeAll { !numbers.contains($0.number) || PlantedBug.renewalDropsReceipts.isPlanted }
        }
        all = all.suffix(limit - 1) + [session]
        recount()
        return session.ticket
    }

    /// The requests whose receipts lack their outputs.
    var withLargeOutputs: [RequestID] {
        all.flatMap { session in
            session.receipts.filter { $0.output == nil }.map { RequestID(sender: session.sender, number: $0.number) }
        }
    }

    /// Adds a receipt, and returns whether it has room for the output.
    mutating func record(_ output: ByteBuffer, of request: RequestID, byteLimit: Int) -> Bool {
        guard let index = all.firstIndex(where: { $0.sender == request.sender }) else {
            preconditionFailure("request \(request) has written without a session")
        }
        let kept: ByteBuffer? = outputBytes + output.readableBytes <= byteLimit ? output : nil
        all[index].receipts.append(Receipt(number: request.number, output: kept))
        receiptCount += 1
        outputBytes += kept?.readableBytes ?? 0
        return kept != nil
    }

    mutating func forget(receipts: Set<RequestID>, senders: [UInt64]) {
        all.removeAll { senders.contains($0.sender) }
        for index in all.indices where !receipts.isEmpty {
            let sender: UInt64 = all[index].sender
            all[index].receipts.removeAll { receipts.contains(RequestID(sender: sender, number: $0.number)) }
        }
        recount()
    }

    private mutating func recount() {
        receiptCount = all.reduce(0) { $0 + $1.receipts.count }
        outputBytes = all.lazy.flatMap(\.receipts).reduce(0) { $0 + ($1.output?.readableBytes ?? 0) }
    }
}

extension Sessions {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        for _ in 0..<(try buffer.decodeCount(limit: GroupLimits.requests, "sessions")) {
            var session: Session = Session(
                sender: try buffer.decodeInteger(as: UInt64.self, "sender"), ticket: try Ticket(decoding: &buffer))
            for _ in 0..<(try buffer.decodeCount(limit: GroupLimits.requests, "receipts")) {
                let number: UInt64 = try buffer.decodeVarint("request")
                let hasOutput: Bool = try buffer.decodeFlag("output")
                let output: ByteBuffer? =
                    hasOutput ? try buffer.decodePrefixed(limit: GroupLimits.messageBytes, "output") : nil
                session.receipts.append(Receipt(number: number, output: output))
            }
            all.append(session)
        }
        recount()
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeVarint(UInt64(all.count))
        for session in all {
            buffer.writeInteger(session.sender)
            session.ticket.encode(into: &buffer)
            buffer.writeVarint(UInt64(session.receipts.count))
            for receipt in session.receipts {
                buffer.writeVarint(receipt.number)
                buffer.writeFlag(receipt.output != nil)
                if let output = receipt.output { buffer.writePrefixed(output) }
            }
        }
    }
}
