import Coordinator
import NIOCore
import NodeGate
import Tracing

/// Sends the requests of ``WriteSteps`` through the gate, one after the other.
struct WriteRunner {
    private let steps: WriteSteps
    private let gate: Gate
    private let client: RequestContext
    private let completion: @Sendable (WriteAnswer) -> Void
    private let began = NIODeadline.now()
    private let trace = ServiceContext.current

    /// Runs a write, and calls `completion` once, on any thread.
    static func run(
        _ write: KeyWrite, at gate: Gate, in client: RequestContext,
        completion: @escaping @Sendable (WriteAnswer) -> Void
    ) {
        let steps = WriteSteps(write: write, terms: gate.writeTerms?())
        WriteRunner(steps: steps, gate: gate, client: client, completion: completion).perform(steps.first)
    }

    private func perform(_ step: WriteSteps.Step) {
        switch step {
        case .answer(let answer):
            completion(answer)
        case .send(let request):
            do {
                try gate.admit(request, in: client).serve { response in
                    let next = steps.step(after: request, response, elapsed: (NIODeadline.now() - began).nanoseconds)
                    ServiceContext.$current.withValue(trace) { perform(next) }
                }
            } catch {
                completion(WriteAnswer(content: .problem(Problem(error, isWrite: true))))
            }
        }
    }
}
