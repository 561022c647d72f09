import AccessControl
import ConnectionAdmission
import DynamoProtocol
import HTTPServing
import NIOCore
import NIOHTTP1
import NodeGate

/// Serves one call of DynamoDB's interface, from its head to its response: `POST /` with `X-Amz-Target`.
final class DynamoHandler {
    private static let targetPrefix: String = "DynamoDB_20120810."
    private static let streamTargetPrefix: String = "DynamoDBStreams_20120810."

    /// Empty if the target is not of DynamoDB.
    private let operation: String
    private let session: HTTPSession
    private let tables: DynamoAPI
    private var origin: DynamoCall.Origin
    /// What the body has to confirm, before the visitor is anybody for this request.
    private var claim: (signature: RequestSignature, visitor: any SigningVisitor)?

    /// Returns whether a request is meant for DynamoDB, and not for a route of Toystore's own.
    static func serves(_ head: RequestHead) -> Bool {
        guard head.amazonTarget != nil, head.method == .POST else { return false }
        return head.target.path == "/" || (try? Route(path: head.target.path)) == nil
    }

    init(_ head: RequestHead, fields: HTTPHeaders, in session: HTTPSession) {
        self.session = session
        tables = DynamoAPI(behind: session.api.gate)
        let authorization = head.authorization
        operation = Self.operation(in: head.amazonTarget ?? "") ?? ""
        let attempt = session.api.configuration.trustsInvocationIDs ? SDKAttempt(fields) : nil
        origin = DynamoCall.Origin(
            caller: "", invocation: attempt?.invocation, isRetry: attempt?.mayBeRetry ?? false,
            region: authorization.flatMap(SignatureField.init)?.region ?? "us-east-1", host: head.host ?? "")
    }

    /// Decides whether the body is read.
    func accept(_ head: RequestHead, fields: HTTPHeaders) -> Acceptance {
        let limits = session.api.configuration
        let visitor = session.visitor
        let byteLimit: Int = min(DynamoCall.bodyByteLimit, limits.bodyByteLimit)
        do throws(DynamoReply) {
            try checkHostAndOrigin(of: head)
            // Another path is not served, because a proxy may grant access by paths.
            guard head.target.path == "/" else { throw Self.endpointHas("a path") }
            if let visitor, visitor.isEncrypted, let field = head.authorization.flatMap(SignatureField.init),
                let signing = visitor as? any SigningVisitor
            {
                guard head.target.query?.isEmpty ?? true else { throw Self.endpointHas("a query") }
                try expect(field, of: fields, from: signing, byteLimit: byteLimit, at: limits.wallClock())
            } else if let visitor {
                try logIn(visitor, with: head.authorization)
            }
            guard !operation.isEmpty else {
                throw DynamoReply(
                    error: "UnknownOperationException",
                    "X-Amz-Target must name an operation of DynamoDB, such as \(Self.targetPrefix)GetItem or "
                        + "\(Self.streamTargetPrefix)GetRecords")
            }
            guard head.contentEncoding?.lowercased() ?? "identity" == "identity" else {
                throw DynamoReply(
                    error: "ValidationException", "Content-Encoding is not supported: send the JSON uncompressed")
            }
            guard !session.isRestricted, session.api.answers.haveRoom else { throw .overloaded }
            if let tracer = session.api.tracer { session.trace.begin(call: operation, head, in: tracer) }
            return .receive(byteLimit: byteLimit)
        } catch {
            return .respond(tables.refuse(operation, with: error))
        }
    }

    func room(forBodyOf length: Int, with responder: Responder) -> BodyRoom {
        session.room(forBodyOf: length, isForKeys: false, with: responder) { [tables, operation] in
            tables.refuse(operation, with: DynamoReply(refusedByLine: $0))
        }
    }

    func serve(_ body: ByteBuffer, with responder: Responder) {
        do throws(SignatureRefusal) {
            if let claim { try claim.visitor.logIn(by: claim.signature, of: body) }
        } catch {
            return responder.respond(with: tables.refuse(operation, with: DynamoReply(error)))
        }
        let client = session.context
        origin.caller = client.caller?.tokenName ?? ""
        tables.call(operation, body: body, from: origin, in: client, on: responder.eventLoop) {
            responder.respond(with: Reply(dynamo: $0))
        }
    }

    func reply(to fault: HTTPFault) -> Reply { tables.refuse(operation, with: DynamoReply(fault: fault)) }

    /// Returns the operation of a target. The prefix of streams reaches only their operations, which change nothing.
    private static func operation(in target: String) -> String? {
        guard target.hasPrefix(targetPrefix) else {
            return DynamoCall.streamOperations.first { target == streamTargetPrefix + $0 }
        }
        return String(decoding: target.utf8.dropFirst(targetPrefix.utf8.count).prefix(64), as: UTF8.self)
    }

    private static func endpointHas(_ part: String) -> DynamoReply {
        DynamoReply(
            error: "ValidationException", "The URL of the endpoint has \(part): give only its scheme, host and port")
    }

    private func checkHostAndOrigin(of head: RequestHead) throws(DynamoReply) {
        // A browser adds Origin to each POST, even for a page of the same origin, and the page cannot remove it.
        let isFromSDK = head.origin == nil && !head.isFromBrowser
        do throws(Problem) {
            session.origin = try session.api.access.check(head, isOpen: isFromSDK)
        } catch {
            throw DynamoReply(error: "AccessDeniedException", error.detail, status: 403)
        }
    }

    private func logIn(_ visitor: any Visitor, with authorization: String?) throws(DynamoReply) {
        do throws(LoginRefusal) {
            guard visitor.isEncrypted else { return try visitor.enterInPlaintext() }
            try visitor.logIn(token: authorization.map(HTTPLogin.token), name: nil)
        } catch {
            throw DynamoReply(SignatureRefusal.token(error))
        }
    }

    private func expect(
        _ field: SignatureField, of fields: HTTPHeaders, from visitor: any SigningVisitor, byteLimit: Int,
        at now: UInt64
    ) throws(DynamoReply) {
        let signature: RequestSignature
        do {
            signature = try field.signature(of: fields, at: now)
        } catch {
            throw DynamoReply(visitor.refuse(signature: error))
        }
        // The frames of chunks count too.
        do { try visitor.expect(signature, bodyByteLimit: 2 * byteLimit) } catch { throw DynamoReply(error) }
        claim = (signature, visitor)
    }
}

extension DynamoAPI {
    /// Counts an error that precedes the gate, and returns its response.
    fileprivate func refuse(_ operation: String, with error: DynamoReply) -> Reply {
        count(error, to: operation)
        return Reply(dynamo: error)
    }
}
