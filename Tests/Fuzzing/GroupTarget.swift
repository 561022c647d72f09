import RowGroups
import StateMachines

extension GroupQuestion: Message {}
extension GroupAnswer: Message {}

extension FuzzTarget {
    /// The messages of groups, and their heads, whose roots are pages. The samples are those of one write.
    static func groups() -> FuzzTarget {
        let (runner, name) = (NodeID(high: 0, low: 1), ByteBuffer(string: "group"))
        var planes = [GroupPlane(own: .zero, seed: 0), GroupPlane(own: runner, seed: 1)]
        var (questions, answers, heads) = ([GroupQuestion](), [GroupAnswer](), [ByteBuffer]())
        var events: [(Int, GroupEvent)] = [
            (0, .placementChanged { _ in [runner] }),
            (0, .requested(GroupRequest(program: name), group: name, client: 0)),
        ]
        let interpreter: GroupInterpreter = { program, rows throws(GroupFailure) in
            try rows.set(program, to: ByteBuffer(repeating: 0, count: 10_000))
            try rows.set(program, to: program)
            try rows.pin(as: 1)
            try rows.pin(as: 2, for: .archive(term: 1))
            return ProgramEnd(program)
        }
        while !events.isEmpty {
            let (node, event) = events.removeFirst()
            var effects = Effects<GroupEffect>()
            planes[node].receive(event, at: .zero, into: &effects)
            for effect in effects.takeAll() {
                switch effect {
                case .ask(let question, _):
                    questions.append(question)
                    events.append((1, .asked(question, by: GroupCaller(node: .zero))))
                case .answer(let answer, _):
                    answers.append(answer)
                    events.append((0, .answered(answer, by: runner)))
                case .run(let batch):
                    events.append((1, .ran(batch.perform(interpreter: interpreter) { _ in nil })))
                case .store(let call, _, let number, _):
                    if case .swapHead(_, let head?) = call { heads.append(head) }
                    events.append((1, .stored(heads.isEmpty ? .read(nil) : .written, call: number)))
                case .reply:
                    break
                }
            }
        }
        return FuzzTarget(oneOf: [
            message(questions), message(answers),
            FuzzTarget(seeds: heads) { _ = try? GroupCensus(head: $0) { _ in nil } },
            FuzzTarget(seeds: heads) { _ = GroupKeeper(head: $0, record: $0) },
            FuzzTarget(seeds: [SalvageRequest(.write, of: name, number: 1, bytes: name).encoded]) {
                _ = try? SalvageRequest(decoding: $0)
            },
        ])
    }
}
