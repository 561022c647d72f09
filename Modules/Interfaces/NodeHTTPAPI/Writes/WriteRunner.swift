import Coordinator
import NIOCore
import NodeGate
import Tracing

/// Sends the requests of ``WriteSteps`` through the gate, one after the other.
struct WriteRunner {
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
        var steps: WriteSteps = WriteSteps(write: write, terms: gate.writeTerms())
        let first: WriteSteps.Step = steps.begin()
        WriteRunner(gate: gate, client: client, completion: completion).perform(first, of: steps)
    }

    private func perform(_ step: WriteSteps.Step, of steps: WriteSteps) {
        switch step {
        case .answer(let answer):
            completion(answer)
        case .send(let request):
            do {
                try gate.admit(request, in: client).serve { response in
                    var steps: WriteSteps = steps
                    let next = steps.step(after: response, elapsed: (NIODeadline.now() - began).nanoseconds)
                    ServiceContext.$current.withValue(trace) { perform(next, of: steps) }
                }
            } catch {
                completion(WriteAnswer(content: .problem(Problem(error, isWrite: true))))
            }
        }
    }
}
