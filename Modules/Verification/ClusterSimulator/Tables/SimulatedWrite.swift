import Histories
import StateMachines
import TableEngine
import TableItems

/// A write of some items, with all of its tries. Those of a named write count as one.
final class SimulatedWrite {
    enum Naming: Equatable {
        case none
        case invocation
        case token
        /// The only try of a forked worker, which has the invocation of another write, and no condition.
        case shared(with: Int, isRetry: Bool)
    }

    let actions: [ModelAction]
    let naming: Naming
    private let began: Int64
    /// Whether it also writes to the table that is often deleted.
    private let reachesFurther: Bool
    private(set) var tries: [(time: Int64, result: Result<OperationResult, TableFailure>)?] = []

    init(_ actions: [ModelAction], naming: Naming, reachesFurther: Bool, at time: Int64) {
        (self.actions, self.naming, self.reachesFurther, began) = (actions, naming, reachesFurther, time)
    }

    /// Sends a further try, and passes whether it has got a result.
    func send(to nodes: TableNodes, at node: Int? = nil, then next: @escaping (Bool) -> Void) {
        let (number, digest): (Int, ByteBuffer) = (tries.count, actions[0].writer.packed)
        let invocation: RequestName = RequestName(digest: digest, .invocation(isRetry: number > 0))
        let name: RequestName? =
            switch naming {
            case .none: nil
            case .invocation: invocation
            case .shared(let writer, let isRetry): RequestName(digest: writer.packed, .invocation(isRetry: isRetry))
            case .token:
                RequestName(digest: "token \(actions[0].writer)".packed, .token(content: 1, invocation: invocation))
            }
        let tables: [String] = ItemName.tables + (reachesFurther ? [TableAdministrator.passing] : [])
        tries.append(nil)
        let request: TableRequest = .perform(tables: tables) { [actions] tables throws(TableError) in
            var all: [(item: ItemAddress, change: ItemChange)] = []
            for action in actions { all.append((action.name.address, try action.change())) }
            if tables.count > 2 {
                all.append((ItemAddress(table: 2, key: all[0].item.key), ItemChange(.put, all[0].change.attributes)))
            }
            return [.write(all, name: name)]
        }
        nodes.send(request, to: node) { [unowned self, unowned nodes] outcome in
            tries[number] = (nodes.cluster.now, outcome.firstResult)
            next((try? outcome.firstResult.get()) != nil)
        }
    }

    /// Returns whether its first try was taken for a repetition, in a reply before some time.
    func isAbsorbed(before end: Int64) -> Bool {
        guard case let reply?? = tries.first, reply.time < end else { return false }
        return switch reply.result {
        case .success(.written(_, isRepetition: true)), .failure(.replyIsDropped): true
        default: false
        }
    }

    /// Returns what the replies before some time say.
    func events(before end: Int64) throws(Violation) -> [TableHistory.Event] {
        if case .shared = naming, isAbsorbed(before: end) { return [] }
        var (events, isInDoubt, isRefused): ([TableHistory.Event], Bool, Bool) = ([], false, false)
        var applied: [(time: Int64, reports: [ByteBuffer]?)] = []
        for (number, reply) in tries.enumerated() {
            switch reply.flatMap({ $0.time < end ? $0 : nil }) {
            case nil, (_, .failure(.unknown))?:
                isInDoubt = true
            case (let time, .success(.written(let reports, _)))?:
                applied.append((time, reports))
            case (let time, .failure(.replyIsDropped(let wasApplied)))?:
                if wasApplied { applied.append((time, nil)) } else { isRefused = true }
            case (let time, .success(.rejected(let errors)))?:
                isRefused = isRefused || number > 0
                for case (let action, let error?) in zip(actions, errors) {
                    let item: ModelItem? = error.item.map(ModelItem.init)
                    guard item?.writer != action.writer, !action.admits(item) else {
                        throw flaw("is rejected without a reason")
                    }
                    events.append(
                        TableHistory.Event(began: began, ended: time, facts: [.equals(action.name.place, item)]))
                }
            default:
                break
            }
        }
        guard let first = applied.min(by: { $0.time < $1.time }) else {
            return events
                + (isInDoubt && !isRefused ? [TableHistory.Event(began: began, ended: nil, actions: actions)] : [])
        }
        let replies = applied.compactMap(\.reports)
        guard !isRefused, Set(replies).count <= 1 else {
            throw flaw("has different replies")
        }
        let facts: [TableHistory.Fact] = zip(actions, replies.first ?? []).map { action, report in
            .equals(action.name.place, (try? ChangeReport(packed: report))?.values.map(ModelItem.init))
        }
        return events + [TableHistory.Event(began: began, ended: first.time, facts: facts, actions: actions)]
    }

    private func flaw(_ text: String) -> Violation {
        Violation(.repetitionsCountOnce, "request \(actions[0].writer) \(text)")
    }
}

extension TableOutcome {
    /// The result of a request with one operation.
    var firstResult: Result<OperationResult, TableFailure> {
        flatMap { answer in
            guard case .performed(_, let results) = answer, let first = results.first else {
                preconditionFailure("\(answer) has no result")
            }
            return first
        }
    }
}
