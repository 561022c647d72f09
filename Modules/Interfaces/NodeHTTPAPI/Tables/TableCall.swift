import AccessControl
import DynamoProtocol
import HTTPServing
import NIOCore
import NIOHTTP1
import NodeCore
import NodeGate

/// A request to DynamoDB's interface, from its head to its response: `POST /` with `X-Amz-Target`.
final class TableCall {
    private static let targetPrefix: String = "DynamoDB_20120810."

    /// Empty if the target is not of DynamoDB.
    let operation: String
    private let gate: Gate
    private let visitor: (any Visitor)?
    private let field: SignatureField?
    private var origin: DynamoCall.Origin
    /// What the body has to confirm, before the visitor is anybody for this request.
    private var claim: (signature: RequestSignature, visitor: any SigningVisitor)?

    /// Returns `nil` for a request to another route.
    init?(_ head: RequestHead, fields: HTTPHeaders, at gate: Gate, by visitor: (any Visitor)?, trustsIDs: Bool) {
        guard let target = head.amazonTarget, head.method == .POST,
            head.target.path == "/" || (try? Route(path: head.target.path)) == nil
        else { return nil }
        (self.gate, self.visitor, field) = (gate, visitor, head.authorization.flatMap(SignatureField.init))
        operation =
            target.hasPrefix(Self.targetPrefix) ? String(target.dropFirst(Self.targetPrefix.utf8.count).prefix(64)) : ""
        let attempt = trustsIDs ? SDKAttempt(fields) : nil
        origin = DynamoCall.Origin(
            caller: "", invocation: attempt?.invocation, isRetry: attempt?.mayBeRetry ?? false,
            region: field?.region ?? "us-east-1", host: head.host ?? "")
    }

    /// Decides whether the body is read.
    func accept(_ head: RequestHead, fields: HTTPHeaders, hasRoom: Bool, limits: HTTPAPIConfiguration) -> Acceptance<
        ParsedRequest
    > {
        let byteLimit: Int = min(DynamoCall.bodyByteLimit, limits.bodyByteLimit)
        do throws(DynamoReply) {
            // Another path is not served, because a proxy may grant access by paths.
            guard head.target.path == "/" else { throw Self.endpointHas("a path") }
            if let visitor, visitor.isEncrypted, let field, let signing = visitor as? any SigningVisitor {
                guard head.target.query?.isEmpty ?? true else { throw Self.endpointHas("a query") }
                try expect(field, of: fields, from: signing, byteLimit: byteLimit, at: limits.wallClock())
            } else if let visitor {
                try logIn(visitor, with: head.authorization)
            }
            guard !operation.isEmpty else {
                throw DynamoReply(
                    error: "UnknownOperationException",
                    head.amazonTarget?.hasPrefix("DynamoDBStreams_") == true
                        ? "Toystore does not support DynamoDB Streams"
                        : "X-Amz-Target must name an operation of DynamoDB, such as \(Self.targetPrefix)GetItem")
            }
            guard head.contentEncoding?.lowercased() ?? "identity" == "identity" else {
                throw DynamoReply(
                    error: "ValidationException", "Content-Encoding is not supported: send the JSON uncompressed")
            }
            guard hasRoom else { throw .overloaded }
            return .receive(.table, byteLimit: byteLimit)
        } catch {
            return .respond(refusal(error))
        }
    }

    func serve(_ body: ByteBuffer, in line: WaitingLine?, with responder: APIResponder) {
        do throws(SignatureRefusal) {
            if let claim { try claim.visitor.logIn(by: claim.signature, of: body) }
        } catch {
            return responder.respond(with: refusal(DynamoReply(error)))
        }
        let client: RequestContext = RequestContext(via: .http, by: visitor?.caller, in: line)
        origin.caller = client.caller?.tokenName ?? ""
        gate.call(operation, body: body, from: origin, in: client, on: responder.eventLoop) {
            responder.respond(with: Reply(dynamo: $0))
        }
    }

    /// Counts an error that precedes the gate, and returns its response.
    var refusal: @Sendable (DynamoReply) -> Reply {
        { [gate, operation] error in
            gate.tableObserver?(operation, error, 0)
            return Reply(dynamo: error)
        }
    }

    private static func endpointHas(_ part: String) -> DynamoReply {
        DynamoReply(
            error: "ValidationException", "The URL of the endpoint has \(part): give only its scheme, host and port")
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
