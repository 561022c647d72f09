import ConnectionAdmission
import Coordinator
import NIOCore
import NIOHTTP1
import NodeCore
import NodeGate
import RequestTracing
import StateMachines

/// The state of the request that is being answered.
struct CurrentRequest {
    /// Whether the request was received completely.
    var isWhole = true
    /// Whether the response is sent without its body.
    var isHead = false
    /// Whether the client speaks HTTP/1.0, and must be told if the connection stays open.
    var isOld = false
    /// Whether the connection ends after the response.
    var closes = false
    /// The foreign origin whose page may read the response.
    var origin: String?
    /// Bytes that its body has taken from the budget for bodies.
    var heldBytes = 0
    /// Whether its body is not read until the node has room for it.
    var awaitsRoom: Bool = false
    /// Whether the client waits for `100 Continue` before it sends the body.
    var expectsContinue: Bool = false
    /// Whether the node may hold it until something changes.
    var isWaiting: Bool = false
    /// The ID of the last event that the client has got, if it resumes a stream.
    var lastEventID: String?
    /// The span of a traced request, until its response.
    var span: RequestSpan?
    /// Whether the head and a part of the response have been sent.
    var hasSentPart = false
    /// Lets the task of such a response continue, once the client has read enough.
    var onWritable: (@Sendable () -> Void)?
}

/// A request whose body is being received.
struct IncomingBody {
    var request: ParsedRequest
    var body: ByteBuffer
    var length: Int?
    var limit: Int
    /// Bytes that it has taken from the budget for bodies.
    var heldBytes = 0
}

extension HTTPConnection {
    /// Checks the head of a request, and begins to receive or serve the request.
    func begin(_ head: RequestHead) {
        guard takePlace() else { return }
        currentRequest = CurrentRequest()
        currentRequest.isWhole = false
        currentRequest.isHead = head.method == .HEAD
        currentRequest.isOld = head.isOld
        currentRequest.closes = !head.isKeptAlive || head.offer == .unclear || isStopping || account.isRestricted
        visitor?.noteDiscardedInput()
        do throws(Problem) {
            try head.check()
            let isOpen = head.target.path == "/healthz" || head.target.path == "/readyz"
            currentRequest.origin = try api.access.check(head, isOpen: isOpen)
            guard head.method != .OPTIONS else {
                leaveBody(of: head)
                answer(try Reply(optionsFor: head))
                return
            }
            if let visitor, !isOpen { try HTTPLogin.check(head, of: visitor) }
            let request = try ParsedRequest(head, limits: api.configuration)
            beginSpan(of: request, head)
            if request.isEventStream { currentRequest.lastEventID = head.lastEventID }
            guard isOpen || !account.isRestricted, !request.mayAnswerMuch || api.answers.haveRoom else {
                throw api.noRoom
            }
            try receive(request, head)
        } catch {
            leaveBody(of: head)
            answer(Reply(error.notApplied(!head.method.isSafe)))
        }
    }

    /// Serves a request without a body at once. Otherwise, waits for the body.
    private func receive(_ request: ParsedRequest, _ head: RequestHead) throws(Problem) {
        guard request.hasBody else {
            leaveBody(of: head)
            serveInSpan(request, body: ByteBuffer())
            return
        }
        let limit = request.isBatch ? api.configuration.batchByteLimit : api.gate.valueByteLimit
        let length = try head.bodyLength(limit: limit)
        currentRequest.expectsContinue = head.expectsContinue
        switch announce(bodyOf: length ?? 0, for: request) {
        case .open: inviteBody()
        case .refused(let failure): throw Problem(failure, isWrite: false)
        case nil: currentRequest.awaitsRoom = true
        }
        // The length is only a claim: memory grows as bytes arrive.
        let body = length == 0 ? ByteBuffer() : ByteBuffer(capacity: min(length ?? 0, 64 << 10))
        enter(.receiving(IncomingBody(request: request, body: body, length: length, limit: limit)))
    }

    /// Asks for room before a large body is read. Returns `nil` if it has to wait.
    private func announce(bodyOf length: Int, for request: ParsedRequest) -> WaitingLine.Passage<Void>? {
        guard length >= WaitingLine.largeBodyBytes, let line, let context else { return .open(()) }
        let connection = NIOLoopBound(self, eventLoop: context.eventLoop)
        let timeout: Int64? = if case .put(let write, _) = request { write.put.options.timeout } else { nil }
        return line.announce(bodyOf: length, timeout: timeout, in: RequestContext(via: .http, by: visitor?.caller)) {
            connection.value.goOnWithBody($0)
        }
    }

    private func goOnWithBody(_ passage: WaitingLine.Passage<Void>) {
        guard currentRequest.awaitsRoom, case .receiving(let incoming) = phase else { return }
        currentRequest.awaitsRoom = false
        switch passage {
        case .open: inviteBody()
        case .refused(let failure): refuse(Problem(failure, isWrite: false), incoming)
        }
        goOn()
    }

    private func inviteBody() {
        guard currentRequest.expectsContinue else { return }
        outbound.writeStaticString("HTTP/1.1 100 Continue\r\n\r\n")
        isUnflushed = true
    }

    /// Handles a body that will not be used: one that may be long ends the connection, a short one is skipped.
    private func leaveBody(of head: RequestHead) {
        if head.mayHaveLongBody(limit: api.gate.valueByteLimit) {
            currentRequest.closes = true
        }
    }

    /// Copies received bytes into the body's own buffer: a slice would keep the whole read buffer in memory.
    func collect(_ bytes: ByteBuffer, _ incoming: inout IncomingBody) {
        guard incoming.body.readableBytes + bytes.readableBytes <= incoming.limit else {
            refuse(.tooLarge("the body", limit: incoming.limit), incoming)
            return
        }
        guard api.bodies.take(bytes.readableBytes) else {
            refuse(api.noRoom, incoming)
            return
        }
        incoming.heldBytes += bytes.readableBytes
        incoming.body.writeImmutableBuffer(bytes)
        phase = .receiving(incoming)
    }

    /// Serves a request whose body has ended.
    func finishBody(_ incoming: IncomingBody) {
        currentRequest.heldBytes = incoming.heldBytes
        guard incoming.length == nil || incoming.length == incoming.body.readableBytes else {
            currentRequest.closes = true
            answer(Reply(Self.brokenOff))
            return
        }
        serveInSpan(incoming.request, body: incoming.body)
    }

    /// Responds before the body is complete. The connection ends after that, because the rest of
    /// the body may still arrive.
    private func refuse(_ problem: Problem, _ incoming: IncomingBody) {
        currentRequest.heldBytes = incoming.heldBytes
        currentRequest.closes = true
        answer(Reply(problem.notApplied()))
    }

    private static let brokenOff = Problem(.badRequest, "broken-off", "the request ended before its body was complete")
        .notApplied()

    /// Handles bytes that are not HTTP. Nothing after them can be parsed.
    func malformed(_ error: HTTPParserError) {
        let problem = Problem(unreadable: error)
        switch phase {
        case .receiving(let incoming):
            refuse(problem ?? Self.brokenOff, incoming)
        case .between where currentRequest.isWhole:
            guard let problem else {
                clientClosed()
                return
            }
            guard takePlace() else { return }
            currentRequest = CurrentRequest()
            currentRequest.closes = true
            answer(Reply(problem))
        case .between, .streaming:
            closeAfterAnswers()
        case .serving:
            currentRequest.closes = true
        case .lingering, .closed:
            break
        }
    }

    /// Handles the end of the client's input. The client may still read.
    func inputClosed() {
        switch phase {
        case .receiving(let incoming): refuse(Self.brokenOff, incoming)
        case .between, .streaming: clientClosed()
        case .serving: currentRequest.closes = true
        case .lingering: closeIfDone()
        case .closed: break
        }
    }

    /// Ends the connection, because the client did so between two requests, during a wait or during a stream.
    func clientClosed() {
        closeReason = closeReason ?? .closedByClient
        closeAfterAnswers()
    }

    /// Marks the connection as busy. Returns `false` if its place was just given to another connection; then it closes.
    private func takePlace() -> Bool {
        guard account.becomeBusy() else {
            close(.displaced)
            return false
        }
        return true
    }
}

extension Problem {
    /// Creates the response to bytes that are not an HTTP request; `nil` if the input merely ended.
    init?(unreadable error: HTTPParserError) {
        switch error {
        case .headerOverflow: self = .headersTooLarge
        case .invalidEOFState, .closedConnection: return nil
        default: self = Problem(.badRequest, "malformed", "the bytes are not an HTTP/1.1 request: \(error)")
        }
    }
}
