import Causality
import ConnectionAdmission
import Coordinator
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import NodeMetrics
import RedisCommands
import StateMachines

extension RedisConnection {
    /// A request that the node is serving.
    // Unchecked, because other threads only pass it back to its event loop.
    private struct Call: @unchecked Sendable {
        let connection: RedisConnection
        let step: Pipeline.Step
        let isProbe: Bool
        /// A time before the node got it, in milliseconds since 1970.
        let sent: UInt64
    }

    /// Passes a request or a query through the gate to the node, which may answer on any thread.
    func startWork(_ work: Pipeline.Work, on eventLoop: any EventLoop) {
        switch work {
        case .serve(let step):
            // Once an operation has written, its reply cannot be rejected. So a read shows first whether that fits.
            var isProbe = false
            if !api.connections.unreadAnswers.haveRoom, case .atomic(let command) = step.request {
                isProbe = command.operation.returned == .oldValue || command.operation.isProgram
            }
            passToGate(step, isProbe: isProbe, on: eventLoop)
        case .ask(let query):
            ask(query, on: eventLoop)
        case .publish(let message, let command):
            publish(message, by: command.caller, on: eventLoop) { reply, failure in
                if let failure { command.tally?.blame = CallOutcome(failure) }
                self.pipeline.finishPublishing(command, with: reply)
            }
        case .reply:
            break
        }
    }

    /// Adds a step to the ``series`` in place of starting it. Returns `false` if the work does not belong there.
    func collect(_ work: Pipeline.Work) -> Bool {
        guard case .serve(let step) = work, pipeline.mayJoinSeries(step) else { return false }
        let current: StepSeries = series ?? beginSeries(by: step.caller)
        guard current.append(step) else { return false }
        pipeline.noteSending(of: step, at: current.time)
        if current.isFull { passSeriesToGate() }
        return true
    }

    private func beginSeries(by caller: Requester?) -> StepSeries {
        let next: StepSeries = turns.spareSeries.take() ?? StepSeries()
        next.begin(by: caller, for: line, at: api.wallClock())
        series = next
        return next
    }

    func passSeriesToGate() {
        guard let series = series.take(), let seriesResponses else { return }
        series.send(through: line, to: api.gate, for: seriesResponses)
        turns.spareSeries = series
    }

    func receive(_ responses: [TaggedResponse]) {
        for index in responses.indices {
            let (step, sent): (Pipeline.Step, UInt64) = pipeline.step(withTag: responses[index].tag)
            receive(responses[index].response, to: Call(connection: self, step: step, isProbe: false, sent: sent))
        }
    }

    private func ask(_ query: Command.Query, on eventLoop: any EventLoop) {
        let client = RequestContext(via: .redis, by: pipeline.callerOfQuery, in: line)
        switch query {
        case .list(let listing, let next):
            api.list(listing, in: client, completion: resumption(on: eventLoop, next))
        case .status(let asksMembers, let next):
            do {
                let call = asksMembers ? NodeCall.clusterStatus(for: client.caller) : .knownStatus()
                try api.gate.perform(call, in: client, completion: resumption(on: eventLoop, next))
            } catch {
                pipeline.finishQuery(with: .reply(Reply(error.failure)))
            }
        case .serve(let request, let next):
            let resume = resumption(on: eventLoop) { (response: KeyResponse) in
                next(response, &self.session.transaction)
            }
            api.gate.serve(request, in: client, completion: resume)
        case .evaluate(let program, let next):
            api.evaluate(program, completion: resumption(on: eventLoop, next))
        case .resume(let next):
            let command = next(&session)
            pipeline.finishQuery(with: command)
        case .publish(let message, let next):
            publish(message, by: client.caller, on: eventLoop) { reply, _ in
                self.pipeline.finishQuery(with: next?(reply) ?? .reply(reply))
            }
        case .poll(let question, let next):
            do {
                try api.gate.poll(
                    api.atomic == nil ? question : .atomic(question), in: client,
                    completion: resumption(on: eventLoop, next))
            } catch {
                pipeline.finishQuery(with: next(PollResult(failure: error.failure)))
            }
        case .change(let change):
            apply(change, on: eventLoop)
        }
    }

    /// Returns a function that takes the answer to a query on any thread, and goes on with its command.
    private func resumption<Answer: Sendable>(
        on eventLoop: any EventLoop, _ next: @escaping (Answer) -> Command
    ) -> @Sendable (Answer) -> Void {
        let bound = NIOLoopBound((connection: self, next: next), eventLoop: eventLoop)
        return { answer in
            eventLoop.execute {
                let (connection, next) = bound.value
                connection.pipeline.finishQuery(with: next(answer))
                connection.chargeLargeAmounts()
                connection.advanceSoon()
            }
        }
    }

    /// Sends the request of a step, or as a probe, a read of its key.
    private func passToGate(_ step: Pipeline.Step, isProbe: Bool, on eventLoop: any EventLoop) {
        let request = isProbe ? .get(GetRequest(key: step.request.key)) : step.request
        let call = Call(connection: self, step: step, isProbe: isProbe, sent: api.wallClock())
        step.inSpan {
            api.gate.serve(request, in: RequestContext(via: .redis, by: step.caller, in: line)) { response in
                if eventLoop.inEventLoop {
                    call.connection.receive(response, to: call)
                } else {
                    eventLoop.execute { call.connection.receive(response, to: call) }
                }
            }
        }
    }

    private func receive(_ response: KeyResponse, to call: Call) {
        guard let context else { return }
        let fits = hasRoom(for: response) || !call.step.mayReturnOldValue
        if fits, call.isProbe { return passToGate(call.step, isProbe: false, on: context.eventLoop) }
        if case .found(let object) = response, let transaction = call.step.transaction {
            return run(transaction, on: object, for: call, from: context.eventLoop)
        }
        finish(call, with: fits ? response : Self.noRoom)
    }

    private static let noRoom: KeyResponse = .failed(.busy(retryAfterMilliseconds: 1000))

    /// Runs the commands here if they are quick, and otherwise on another thread. The value counts as unread meanwhile.
    private func run(_ transaction: ReadOnlyTransaction, on object: Object, for call: Call, from loop: any EventLoop) {
        let state: ProgramState = ProgramState(reading: object.latest(at: call.sent), at: api.wallClock())
        if let result = transaction.quickReply(for: state) {
            return finish(call, with: .found(object), known: result)
        }
        let unread: UnreadAnswers = api.connections.unreadAnswers
        guard unread.haveRoom, let channel = context?.channel else { return finish(call, with: Self.noRoom) }
        let latest: NIODeadline = .now() + TimeAmount(RequestOptions.standardTimeout)
        unread.change(by: object.valueByteCount)
        api.configuration.performWithoutKey {
            let isWanted: Bool = channel.isActive && NIODeadline.now() < latest
            let result: Reply = isWanted ? transaction.reply(for: state) : Reply(.tryAgain, "the node is overloaded")
            loop.execute {
                unread.change(by: -object.valueByteCount)
                call.connection.finish(call, with: .found(object), known: result)
            }
        }
    }

    private func finish(_ call: Call, with response: KeyResponse, known: Reply? = nil) {
        guard let context else { return }
        let next = pipeline.receive(
            response, known: known, for: call.step, sentAt: call.sent, now: api.wallClock,
            unsentBytes: output.unsentBytes)
        chargeLargeAmounts()
        if let next { startWork(.serve(next), on: context.eventLoop) }
        advanceSoon()
    }

    private func hasRoom(for response: KeyResponse) -> Bool {
        guard !api.connections.unreadAnswers.haveRoom else { return true }
        return switch response {
        case .found(let object):
            object.siblings.allSatisfy { ($0.value?.readableBytes ?? 0) <= ReplyBudget.smallValueBytes }
        default:
            response.readByteCount <= ReplyBudget.smallValueBytes
        }
    }
}
