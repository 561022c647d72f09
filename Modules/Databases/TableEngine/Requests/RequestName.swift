import StateMachines
import TableItems

/// What the repetitions of a write have in common, so that only one of them is applied within ten minutes.
package struct RequestName: Equatable, Sendable {
    package enum Kind: Equatable, Sendable {
        /// The digest covers the content. If a retry is rejected, that is final too.
        /// Clients may share a name by mistake, so a second first try is another request.
        case invocation(isRetry: Bool)
        /// The client has chosen the name, and must not use it for another content, of which this is the digest.
        /// A rejection is final only for the invocation, since the client may try again with its token.
        indirect case token(content: UInt64, invocation: RequestName? = nil)
    }

    /// The table that a receipt belongs to.
    struct Scope: Equatable, Sendable {
        static let catalogue: Scope = Scope(space: 0, endsWithTable: false)

        /// The ID of the table of the write's first item.
        let space: UInt64
        /// Whether the receipt is void for a later table of the same name.
        let endsWithTable: Bool
    }

    /// A hash, and the caller, who must not be able to choose the name of another.
    package let digest: ByteBuffer
    package let kind: Kind
    /// The coordinator sets it. One of release 0.8 does not while its ring has a record of 0.5, and then gets receipts
    /// without details.
    private(set) var scope: Scope?

    package init(digest: ByteBuffer, _ kind: Kind) {
        (self.digest, self.kind) = (digest, kind)
    }

    var content: UInt64? { if case .token(let content, _) = kind { content } else { nil } }

    /// The digest of the invocation, if it has one.
    var invocation: ByteBuffer? { if case .token(_, let invocation) = kind { invocation?.digest } else { digest } }

    package var isRetry: Bool {
        switch kind {
        case .invocation(let isRetry): isRetry
        case .token(_, let invocation): invocation?.isRetry ?? false
        }
    }

    func scoped(to scope: Scope) -> RequestName {
        var name = self
        name.scope = scope
        return name
    }
}

extension RequestName: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        digest = try buffer.unpack()
        let flags = try buffer.decodeCount(limit: 3, "flags")
        let content: UInt64? = try buffer.unpack()
        let invocation: ByteBuffer? = try buffer.unpack()
        let own: Kind = .invocation(isRetry: flags & 1 != 0)
        kind = content.map { .token(content: $0, invocation: invocation.map { RequestName(digest: $0, own) }) } ?? own
        if flags & 2 != 0 { scope = try Scope(space: buffer.unpack(), endsWithTable: buffer.unpack()) }
    }

    package func encode(into buffer: inout ByteBuffer) {
        let flags: Int = (isRetry ? 1 : 0) | (scope == nil ? 0 : 2)
        buffer.pack(digest, flags, content, content == nil ? nil : invocation)
        if let scope { buffer.pack(scope.space, scope.endsWithTable) }
    }
}
