import ConnectionAdmission
import NIOCore
import NodeControl
import NodeGate
import NodeMetrics
import RedisCommands
import StateMachines
import Synchronization

/// One client connection, on its event loop. It moves commands from the parser to the ``Pipeline``, requests from there
/// to the node, and replies to the channel.
///
/// A command needs no task or actor. The replies of one turn of the event loop are sent with one write.
final class RedisConnection: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    enum Phase {
        case open
        /// No further command is accepted. Those in the pipeline get their replies.
        case draining
        /// No further reply is written, and the channel closes.
        case closing
    }

    /// How far a large command is with its room in the node. It asks for that before it is read.
    private enum LargeCommand {
        case none, waiting, admitted
    }

    /// The input that any connection may hold, in bytes. It is also how far it reads ahead of a full pipeline.
    static let inputAllowance = 64 << 10
    /// The work after which a connection pauses, unless its socket was read meanwhile: about a MiB of commands.
    static let burstLimit = 16_384

    let api: RedisAPI
    var account: ClientAccount
    /// Its way into the node; `nil` if requests never wait at the gate.
    private(set) var line: WaitingLine?
    /// `nil` once the channel is closed.
    private(set) var context: ChannelHandlerContext?
    private(set) var phase = Phase.open
    private(set) var parser: CommandParser
    var session: Session
    let pipeline: Pipeline
    /// The steps that have begun and not passed the gate yet; `nil` outside of ``advance()``.
    var series: StepSeries?
    /// `nil` once the channel is closed.
    private(set) var seriesResponses: SeriesResponses?
    var usage = Usage()
    /// `nil` unless this is the atomic port.
    let databaseLine: DatabaseLine?
    let turns: ConnectionTurns
    let output: ReplyOutput = ReplyOutput()
    /// Whether the client may repeat the last command that was skipped, so that later ones must not overtake it.
    private var mayRepeatSkipped: Bool = false
    /// Whether the parser has returned all complete commands.
    private(set) var needsInput = true
    /// The error that follows the last reply.
    private var finalError: Reply?
    /// That of the channel, which takes long to ask.
    private(set) var isWritable: Bool = true
    private var inputIsClosed = false
    private var isQuiescing: Bool = false
    private var isReadPending = false
    private var isAdvanceScheduled = false
    private var hasAcceptedCommand: Bool = false
    /// The work since the event loop last polled: one for each request, each command, and each 64 bytes of it.
    var burst = 0
    private var isPaused = false
    private var largeCommand: LargeCommand = .none

    init(api: RedisAPI, account: ClientAccount, channel: any Channel, visitor: (any Visitor)?) {
        self.api = api
        self.account = account
        turns = api.turns.of(channel.eventLoop)
        parser = api.connectionLimits.makeParser()
        pipeline = Pipeline(
            within: api.replyBudget, allowsBulkLoads: !api.configuration.isStrict,
            reportsLoading: api.configuration.reconnectsInOutage)
        databaseLine = api.atomic.map(DatabaseLine.init)
        let id = api.acceptedConnections.add(1, ordering: .relaxed).newValue + (api.atomic?.firstClientID ?? 0)
        let client = Client(id: id, from: Endpoint(channel.remoteAddress), to: Endpoint(channel.localAddress))
        session = Session(of: client, at: api, visitor: visitor)
    }

    /// Whether the connection is about to end, so that no command may wait for a value.
    var isLeaving: Bool { inputIsClosed || isQuiescing || finalError != nil }

    /// Gives the connection a turn, after the other work of this turn of the event loop.
    func advanceSoon() {
        guard !isAdvanceScheduled, context != nil else { return }
        isAdvanceScheduled = true
        turns.add(self)
    }

    /// Does everything that is possible now, except to send short replies.
    ///
    /// The loop prefers the later stages of commands, because those free memory. A `SET` passes it three times:
    /// `acceptCommand` parses it, `startWork` sends its request, and in a later call `writeNextReply` encodes
    /// its reply.
    func advance() {
        isAdvanceScheduled = false
        guard let context, phase != .closing else { return }
        if let subscriber = session.subscriber { deliverMessages(to: subscriber, on: context.eventLoop) }
        var accepted = 0
        var mayCollect = true
        while self.context != nil, phase != .closing, !pipeline.isCutShort {
            if output.buffer.readableBytes < Pipeline.byteTarget,
                let reply = pipeline.writeNextReply(into: &output.buffer)
            {
                if case .error = reply { api.observer?(.failed) }
                continue
            }
            if burst >= Self.burstLimit {
                pause(on: context.eventLoop)
                break
            } else if largeCommand == .waiting || line?.isFull == true {
                // It goes on when a request that waits has its response.
                break
            } else if let work = pipeline.nextWork(unsentBytes: output.unsentBytes) {
                burst += 1
                if mayCollect, collect(work) { continue }
                // After requests of different kinds, further series would probably be too short to save anything.
                if series != nil { mayCollect = false }
                passSeriesToGate()
                startWork(work, on: context.eventLoop)
            } else if accepted == Pipeline.windowLimits.upperBound || output.buffer.readableBytes >= Pipeline.byteTarget
            {
                // Commands that need no request would otherwise keep the event loop from other connections.
                advanceSoon()
                break
            } else {
                guard mayAcceptCommand, acceptCommand() else { break }
                accepted += 1
            }
        }
        passSeriesToGate()
        // After the loop, so that all commands that have arrived share a request.
        if self.context != nil { databaseLine?.advance(self, on: context.eventLoop) }
        if accepted > 0 {
            api.commandCount.add(accepted, ordering: .relaxed)
            hasAcceptedCommand = true
        }
        reportLookups()
        // Large replies count towards the budget before another connection makes more of them.
        if output.buffer.readableBytes > ReplyOutput.keptBytes { endTurn(at: context.eventLoop.now) }
    }

    /// Sends the replies, and reads on if there is room.
    func endTurn(at now: NIODeadline) {
        guard let context, phase != .closing else { return }
        flush(context)
        updateUsage(hasAcceptedCommand: exchange(&hasAcceptedCommand, with: false), at: now)
        if isReadPending, wantsInput {
            isReadPending = false
            self.context?.read()
        }
    }

    private func reportLookups() {
        let (hits, misses) = pipeline.lookups
        pipeline.lookups = (0, 0)
        if hits > 0 { api.hits.add(hits, ordering: .relaxed) }
        if misses > 0 { api.misses.add(misses, ordering: .relaxed) }
    }

    /// Continues after a delay, because an event loop does not poll its sockets while it has tasks that are due.
    private func pause(on eventLoop: any EventLoop) {
        guard !isPaused else { return }
        isPaused = true
        eventLoop.assumeIsolatedUnsafeUnchecked().scheduleTask(in: .milliseconds(1)) {
            (self.burst, self.isPaused) = (0, false)
            self.advanceSoon()
        }
    }

    /// Whether the input may have another command, and there is room for it and for its reply.
    private var mayAcceptCommand: Bool {
        phase == .open && (!needsInput || inputIsClosed) && pipeline.hasRoom && isWritable
    }

    /// Appends the next command to the pipeline. Returns `false` if there is none.
    private func acceptCommand() -> Bool {
        let (byteCount, queued) = (parser.byteCount, session.transaction.byteCount)
        do throws(CommandParser.Failure) {
            guard let arguments = try parser.next() else {
                let isInTransaction = session.transaction.isOpen
                if let error = api.connectionLimits.refusal(ofCommandIn: parser, isInTransaction: isInTransaction) {
                    skipCommand(with: error)
                    return true
                }
                needsInput = true
                if inputIsClosed { phase = .draining }
                if parser.awaitedLength >= WaitingLine.largeBodyBytes { announceLargeCommand() }
                return false
            }
            (largeCommand, needsInput) = (.none, parser.byteCount == 0)
            burst += 1 + (byteCount - parser.byteCount) / 64
            guard !session.hangsUp(at: arguments) else {
                phase = .draining
                return false
            }
            let command = session.interpret(arguments)
            // EXEC takes over the commands of its transaction.
            let size = byteCount - parser.byteCount + max(queued - session.transaction.byteCount, 0)
            let position = pipeline.inputPosition - byteCount
            let pending = PendingCommand(command, version: session.client.version, byteCount: size, position: position)
            pending.caller = session.login.caller
            if let error = refusal(ofOperationsOf: pending.requestBytes - size, forCommandOf: size) {
                refuse(
                    with: error, at: position,
                    isWrite: pending.operations.contains { $0.kind != .read }
                        || pending.databaseOperation?.isWrite == true)
            } else {
                if let tracer = api.tracer { pending.span = CommandSpan(of: command, named: arguments[0], by: tracer) }
                beginTally(of: pending)
                pipeline.append(pending)
            }
            parser.reuse(consume arguments)
            chargeLargeAmounts()
            if session.hasQuit { phase = .draining }
            return true
        } catch {
            api.observer?(.dropped(.malformed))
            switch error {
            case .malformed(let reason): fail(with: .error("ERR Protocol error: \(reason)"))
            case .http: close()
            }
            return false
        }
    }

    private func beginTally(of command: PendingCommand) {
        guard databaseLine != nil, let metrics = api.gate.metrics else { return }
        command.tally = CommandTally(of: command, selected: session.client.database.number, in: metrics)
    }

    /// Asks for room for the command that is arriving, once. A stranger's is too large anyway.
    private func announceLargeCommand() {
        guard largeCommand == .none, session.login.caller?.principal != .stranger, let line, let context else { return }
        passSeriesToGate()
        largeCommand = .waiting
        let decide: @Sendable (WaitingLine.Passage<Void>) -> Void = {
            [bound = NIOLoopBound(self, eventLoop: context.eventLoop)] in bound.value.goOnWithLargeCommand($0)
        }
        let client = RequestContext(via: .redis, by: session.login.caller)
        let isForKeys = databaseLine == nil
        line.announce(bodyOf: parser.awaitedLength, isForKeys: isForKeys, in: client, later: decide).map(decide)
    }

    private func goOnWithLargeCommand(_ passage: WaitingLine.Passage<Void>) {
        largeCommand = .admitted
        if case .refused(let failure) = passage, phase == .open { skipCommand(with: Reply(failure)) }
        advanceSoon()
    }

    /// Refuses the command that is arriving, and keeps none of its bytes.
    private func skipCommand(with error: Reply) {
        (largeCommand, needsInput) = (.none, false)
        parser.skipCommand()
        mayRepeatSkipped = error.invitesRetry
        session.transaction.noteError()
        refuse(with: error, at: pipeline.inputPosition, isWrite: true)
    }

    /// Appends an error in place of a command that is too large for now, or for good.
    private func refuse(with error: Reply, at position: Int, isWrite: Bool) {
        let pending = PendingCommand(.reply(error), version: session.client.version, byteCount: 0, position: position)
        beginTally(of: pending)
        if error.invitesRetry { pending.tally?.blame = .throttled }
        pipeline.append(pending)
        if isWrite, error.invitesRetry { pipeline.noteUnsettledWrite(of: pending, isUncertain: false) }
    }

    /// Ends the connection with an error, after the replies to the earlier commands.
    func fail(with error: Reply) {
        phase = .draining
        finalError = api.configuration.reconnectsInOutage ? error.asLoading : error
        parser.discardInput()
        advanceSoon()
    }

    func close() {
        phase = .closing
        stopWaiting()
        context?.close(promise: nil)
    }

    /// Withdraws a blocked command before the channel closes. TLS takes time to shut down, and a value that the command
    /// took meanwhile would reach nobody.
    private func stopWaiting() {
        isQuiescing = true
        databaseLine?.interrupt(.disconnected)
    }

    private func flush(_ context: ChannelHandlerContext) {
        guard self.context != nil else { return }
        guard phase == .draining && pipeline.isEmpty || pipeline.isCutShort else {
            return output.flush(to: context, of: self)
        }
        phase = .closing
        if !pipeline.isCutShort { finalError?.encode(as: session.client.version, into: &output.buffer) }
        // Closing a socket with unread input resets it, and the client may lose its last replies.
        let lingers = !inputIsClosed && (finalError != nil || pipeline.isCutShort || parser.byteCount > 0)
        output.flushAndClose(context, lingers: lingers)
    }

    /// Whether to read from the socket. Many clients send a whole pipeline before they read its first reply, so a
    /// connection whose replies are stuck reads further ahead.
    private var wantsInput: Bool {
        guard phase == .open, !needsInput else { return phase != .open || largeCommand != .waiting }
        // A channel is writable again before its last bytes have left, and a deferred read waits for those.
        return parser.byteCount
            < (isWritable && output.writingBytes == 0 ? Self.inputAllowance : api.configuration.commandByteLimit)
    }
}

// MARK: - Channel events

extension RedisConnection {
    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        line = api.gate.openLine(on: context.eventLoop)
        seriesResponses = SeriesResponses(to: self, on: context.eventLoop)
        api.clients.insert(session.client)
        api.observer?(.opened)
        beginUsage()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        ended()
    }

    func channelInactive(context: ChannelHandlerContext) {
        if databaseLine != nil { inputIsClosed = true }
        // A client may send its last commands together with the end of the connection.
        if isAdvanceScheduled { advance() }
        ended()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard phase == .open, becomeBusy() else { return }
        let bytes: ByteBuffer = unwrapInboundIn(data)
        pipeline.noteInput(of: bytes.readableBytes, continuesRefusedCommand: parser.isSkipping && mayRepeatSkipped)
        parser.append(bytes)
        (needsInput, burst) = (false, 0)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // After this call, the input of a client that has not logged in is checked against a limit.
        if session.login.caller?.principal == .stranger { advance() }
        advanceSoon()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        isWritable = context.channel.isWritable
        advanceSoon()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed = event {
            inputIsClosed = true
        } else if event is ChannelShouldQuiesceEvent, phase == .open {
            (phase, isQuiescing) = (.draining, true)
        }
        advanceSoon()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        close(context: context, mode: .all, promise: nil)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        stopWaiting()
        context.close(mode: mode, promise: promise)
    }

    func read(context: ChannelHandlerContext) {
        if wantsInput {
            context.read()
        } else {
            isReadPending = true
        }
    }

    private func ended() {
        guard context.take() != nil else { return }
        seriesResponses = nil
        api.clients.remove(session.client)
        session.endSubscriptions()
        databaseLine?.interrupt(.disconnected)
        pipeline.abandon()
        line?.close()
        endUsage()
    }
}

extension Endpoint {
    fileprivate init(_ address: SocketAddress?) {
        // A socket that listens on `::` has IPv4 addresses in the form `::ffff:10.0.0.1`.
        let host = address?.ipAddress ?? ""
        self.init(host: host.contains(".") ? String(host.trimmingPrefix("::ffff:")) : host, port: address?.port ?? 0)
    }
}
