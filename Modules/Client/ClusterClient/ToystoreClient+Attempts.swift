import Coordinator
import RPC
import StateMachines
import Synchronization

/// Carries out what ``Router`` and ``Attempts`` decide.
extension ToystoreClient {
    private enum Event: Sendable {
        case ended(Destination, Result<Answer, ClientFailure>)
        /// The time after which the request may be hedged has passed.
        case slow
    }

    /// Sends a request to one node after another, as far as that is allowed, and returns the first response.
    func ask(_ question: Question) async throws(ClientFailure) -> Answer {
        let (route, nearCount, delay) = state.withLock { state -> ([Destination], Int, Duration?) in
            state.budget.deposit()
            let now: Instant = .now
            let route: [Destination] = state.router.route(to: question.target, at: now)
            return (route, state.router.nearCount(of: route, at: now), hedgeDelay(of: question, in: state))
        }
        if case .replicas = question.target, route.first?.member == nil { metrics?.countUnroutedRequest() }
        var attempts = Attempts(route: route, nearCount: nearCount, repetition: question.repetition)
        if let delay, route.count > 1 {
            switch await race(attempts, of: question, hedgingAfter: delay) {
            case .success(let answer): return answer
            case .failure(let failure): throw failure
            }
        }
        var next = question.timeLeft > .zero ? attempts.next() : nil
        while let attempt = next {
            switch await make(attempt, of: question) {
            case .success(let answer): return answer
            case .failure(let failure): next = retry(question, after: failure, at: attempt.node, &attempts)
            }
        }
        throw attempts.failure
    }

    /// Returns the time after which a request may be hedged, or `nil` if it never is. Without ``run()``, no probe shows
    /// whether a node is silent.
    private func hedgeDelay(of question: Question, in state: State) -> Duration? {
        guard state.isRunning, case .replicas = question.target else { return nil }
        return switch question.repetition {
        case .harmless: configuration.hedgesReads ? .nanoseconds(state.hedgeDelay.delay) : nil
        case .afterSilence: configuration.silenceLimit
        case .never, .afterFailure: nil
        }
    }

    /// Makes attempts that may overlap, until one succeeds or all have failed.
    private func race(
        _ attempts: Attempts, of question: Question, hedgingAfter firstDelay: Duration
    ) async -> Result<Answer, ClientFailure> {
        await withTaskGroup(of: Event.self) { group in
            defer { group.cancelAll() }
            var attempts = attempts
            var inFlight: [Destination] = []
            var next = question.timeLeft > .zero ? attempts.next() : nil
            var delay = firstDelay
            var wasSlow = false
            group.addTask { await Self.pause(for: firstDelay) }
            while true {
                if let attempt = next.take() {
                    inFlight.append(attempt.node)
                    group.addTask { .ended(attempt.node, await self.make(attempt, of: question)) }
                }
                guard !inFlight.isEmpty, let event = await group.next() else { return .failure(attempts.failure) }
                switch event {
                case .ended(_, .success(let answer)):
                    if question.repetition == .harmless {
                        state.withLock { $0.hedgeDelay.record(inTime: wasSlow ? 0 : 1, late: wasSlow ? 1 : 0) }
                    }
                    return .success(answer)
                case .ended(let node, .failure(let failure)):
                    inFlight.removeAll { $0 == node }
                    next = retry(question, after: failure, at: node, &attempts)
                case .slow:
                    guard !Task.isCancelled, attempts.canHedge, question.timeLeft > .zero else { continue }
                    wasSlow = true
                    next = hedge(beside: inFlight, &attempts)
                    delay = min(delay * 2, configuration.silenceLimit / 2)
                    group.addTask { [delay] in await Self.pause(for: delay) }
                }
            }
        }
    }

    private static func pause(for delay: Duration) async -> Event {
        try? await Task.sleep(for: delay)
        return .slow
    }

    private func hedge(beside inFlight: [Destination], _ attempts: inout Attempts) -> Attempts.Attempt? {
        let now = Instant.now
        let attempt = state.withLock { state in
            attempts.hedge(isSilent: state.router.responsive(among: inFlight, at: now).isEmpty, budget: &state.budget)
        }
        if attempt != nil { metrics?.countHedge() }
        return attempt
    }

    private func retry(
        _ question: Question, after failure: ClientFailure, at node: Destination, _ attempts: inout Attempts
    ) -> Attempts.Attempt? {
        let attempt = state.withLock { state in
            if node.member == nil { attempts.add(state.router.nodes(of: node.host)) }
            return attempts.failed(node, with: failure, timeLeft: question.timeLeft, budget: &state.budget)
        }
        if attempt != nil, failure != .unreachable([]) { metrics?.countRetry() }
        return attempt
    }

    /// Makes an attempt, and records what it shows about the node's health.
    private func make(_ attempt: Attempts.Attempt, of question: Question) async -> Result<Answer, ClientFailure> {
        if attempt.pause > .zero { try? await Task.sleep(for: attempt.pause) }
        guard !Task.isCancelled else { return .failure(.cancelled(isSent: false)) }
        let node = attempt.node
        let link = state.withLock { state in
            // A node that holds a long poll is not silent. The connection's keepalive shows whether it hangs.
            if !question.isLongPoll { state.router.sent(to: node, at: .now) }
            return self.link(to: node, forPolls: question.isLongPoll, in: &state)
        }
        do throws(ClientFailure) {
            guard let link else { throw .unreachable([UnreachableNode(endpoint: node.endpoint, reason: .closedHere)]) }
            let frame = try await link.send(question, connectLimit: question.timeLeft / attempt.nodesLeft)
            state.withLock { $0.router.answered(by: node) }
            let answer: Answer = try Answer(frame, to: question.kind, from: node.endpoint)
            if question.isLongPoll { state.withLock { $0.router.endPoll(of: node, isServed: true) } }
            return .success(answer)
        } catch {
            if question.isLongPoll, !error.endsFeed { state.withLock { $0.router.endPoll(of: node, isServed: false) } }
            switch error {
            case .unreachable where state.withLock({ $0.isClosed }): return .failure(.closed)
            case .unreachable where node.member == nil && !state.withLock({ $0.router.knows(node) }):
                // No node has failed: the addresses that a name has now take this one's place.
                return .failure(.unreachable([]))
            case .unreachable, .noAnswer(_, .connectionLost): state.withLock { $0.router.failed(node, at: .now) }
            default: break
            }
            return .failure(error)
        }
    }
}
