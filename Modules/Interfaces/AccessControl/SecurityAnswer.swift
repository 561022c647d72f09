import StateMachines

/// The answer to a ``SecurityCommand``.
package struct SecurityAnswer: Hashable, Sendable {
    package enum Outcome: UInt8, Sendable {
        /// A majority of the members has the change on disk.
        case done
        /// Nothing was changed.
        case refused
        /// Less than a majority has confirmed the change. It stays, and spreads, except that a new token is revoked.
        case unconfirmed
    }

    package let outcome: Outcome
    /// Why the command is not done; otherwise empty.
    package let reason: String
    /// The names of the members that have not confirmed the change.
    package let lagging: [String]
    /// The ledger after the command.
    package let ledger: AccessLedger
    /// What the members told before it.
    package let survey: SecuritySurvey

    /// The tokens that cannot sign any more, because none of the members that have answered can open their keys.
    package var lostSigners: [AccessToken] {
        let secrets: [String] = survey.members.flatMap { $0.security?.secrets ?? [] }
        return ledger.tokens.filter { ledger.keys[$0.id].map { !secrets.contains(where: $0.isSealed) } ?? false }
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(outcome.rawValue)
        buffer.writePrefixed(reason)
        buffer.writeList(lagging) { $0.writePrefixed($1) }
        ledger.encode(into: &buffer)
        survey.encode(into: &buffer)
    }
}

extension SecurityAnswer {
    /// Creates the answer to a command that is refused before any member is asked.
    package init(refusingBecause reason: String) {
        self.init(
            outcome: .refused, reason: reason, lagging: [], ledger: AccessLedger(), survey: SecuritySurvey(members: []))
    }

    /// Decodes an answer that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let outcome = Outcome(rawValue: try buffer.decodeInteger("outcome")) else { throw .invalid("outcome") }
        self.outcome = outcome
        reason = try buffer.decodeSentence("reason")
        lagging = try buffer.decodeList("members") { (buffer) throws(DecodingFailure) in
            try buffer.decodeSentence("name")
        }
        ledger = try AccessLedger(decoding: &buffer)
        survey = try SecuritySurvey(decoding: &buffer)
        try buffer.decodeExtensions("security answer")
    }
}

/// A member's reply to the ledger of another.
package struct LedgerReply: Hashable, Sendable {
    /// The ledger on its disk, after it has tried to store the other one.
    package let ledger: AccessLedger
    package let security: MemberSecurity

    package init(_ ledger: AccessLedger, security: MemberSecurity) {
        self.ledger = ledger
        self.security = security
    }

    package func encode(into buffer: inout ByteBuffer) {
        ledger.encode(into: &buffer)
        security.encode(into: &buffer)
    }

    /// Decodes a reply that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        ledger = try AccessLedger(decoding: &buffer)
        security = try MemberSecurity(decoding: &buffer)
        try buffer.decodeExtensions("ledger reply")
    }
}
