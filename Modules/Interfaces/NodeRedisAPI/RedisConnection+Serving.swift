import Causality
import ConnectionAdmission
import Coordinator
import NIOCore
import NodeCore
import NodeGate
import StateMachines

extension RedisConnection {
    /// The size up to which a value is returned even if the budget for unread replies is used up, in bytes. So clients
    /// that leave large replies unread do not make the reads of all others fail.
    private static let smallValueBytes = 4 << 10

    /// Passes a request or a question through the gate to the node, which may answer on any thread.
    func begin(_ work: Pipeline.Work, on eventLoop: any EventLoop) {
        let client = RequestContext(via: .redis)
        switch work {
        case .serve(let step):
            let bound = NIOLoopBound((connection: self, step: step), eventLoop: eventLoop)
            step.inSpan {
                api.gate.serve(step.request, in: client) { response in
                    if eventLoop.inEventLoop {
                        let (connection, step) = bound.value
                        connection.receive(response, for: step)
                    } else {
                        eventLoop.execute { bound.value.connection.receive(response, for: bound.value.step) }
                    }
                }
            }
        case .ask(let query):
            let bound = NIOLoopBound(self, eventLoop: eventLoop)
            api.answer(query, at: session.endpoint, in: client) { reply in
                eventLoop.execute {
                    bound.value.pipeline.finishQuery(with: reply)
                    bound.value.advanceSoon()
                }
            }
        }
    }

    private func receive(_ response: Response, for step: Pipeline.Step) {
        guard let context else { return }
        let response = hasRoom(for: response) ? response : .failed(.busy(retryAfterMilliseconds: 1000))
        if let next = pipeline.receive(response, for: step, at: api.wallClock()) {
            begin(.serve(next), on: context.eventLoop)
        }
        advanceSoon()
    }

    private func hasRoom(for response: Response) -> Bool {
        guard !api.connections.unreadAnswers.haveRoom, case .found(let object) = response else { return true }
        return object.siblings.allSatisfy { ($0.value?.readableBytes ?? 0) <= Self.smallValueBytes }
    }
}
