import Causality
import Coordinator
import Histories

/// Checks what strict local requests promise within one site: a read knows the writes that were acknowledged there
/// before, and a write without a context replaces them.
struct SiteChecker {
    let layout: SiteLayout

    /// Checks the response to the operation with a number.
    func check(_ response: KeyResponse, to number: Int, in history: History) -> Violation? {
        let object: Object
        switch response {
        case .found(let found): object = found
        case .absent: object = Object()
        case .written, .returned, .failed: return nil
        }
        let read: Operation = history.operations[number]
        let key: KeyHistory = history.keys[read.key]
        let writes: [LocalWrite] = localWrites(of: key, in: history)
        if !read.options.sloppy, read.options.read == .one,
            let missed = writes.last(where: {
                $0.site == layout.site(of: read.node) && $0.ended < read.began && !object.context.contains($0.dot)
            })
        {
            return Violation(
                .readsRegular,
                "a local read misses write \(missed.number), which its site had acknowledged strictly before it began",
                key: key.name, writes: [missed.number], operation: number)
        }
        for shown in writes where object.siblings.contains(where: { $0.dot == shown.dot }) {
            let later: LocalWrite? = writes.first {
                $0.replacesAll && $0.site == shown.site && shown.ended < $0.began && object.context.contains($0.dot)
            }
            guard let later else { continue }
            return Violation(
                .plainWritesReplace,
                "a read shows write \(shown.number), which its site had acknowledged before write \(later.number) "
                    + "began there without a context", key: key.name, writes: [shown.number, later.number],
                operation: number)
        }
        return nil
    }

    /// A strict local write that was acknowledged.
    private struct LocalWrite {
        let number: Int
        let dot: Dot
        let site: Int
        let began: Int64
        let ended: Int64
        /// Whether it had neither a context nor a condition.
        let replacesAll: Bool
    }

    private func localWrites(of key: KeyHistory, in history: History) -> [LocalWrite] {
        key.writes.enumerated().compactMap { number, write in
            let operation: Operation = history.operations[write.operation]
            guard write.outcome == .done, let dot = write.dot, !operation.options.sloppy,
                operation.options.write == .one
            else { return nil }
            return LocalWrite(
                number: number, dot: dot, site: layout.site(of: operation.node), began: write.began, ended: write.ended,
                replacesAll: write.isBlind && write.precondition == .none)
        }
    }
}
