import Causality
import Coordinator
import NodeControl
import NodeRequests
import StateMachines
import Storage
import Synchronization
import Tracing

/// Serves the gets of the program that embeds a cluster of one, on the caller's thread. That saves two switches between
/// threads, which take much longer than the read itself.
///
/// It only returns what is plainly there or not there. A shard handles everything else, such as a copy that is on the
/// disk or damaged, or a store that is suspended, so that failures have only one path.
final class DirectReader: Sendable {
    private let control: ControlRunner
    private let observers: NodeObservers
    /// The R of requests that do not have their own.
    private let defaultRead: QuorumSize
    /// Whether the node has a tracer. Spans are made by the shards.
    private let isTraced: Bool

    init(control: ControlRunner, observers: NodeObservers, defaultRead: QuorumSize, isTraced: Bool) {
        self.control = control
        self.observers = observers
        self.defaultRead = defaultRead
        self.isTraced = isTraced
    }

    /// Returns the copy that a get reads, which is empty if the key is absent, or `nil` if a shard has to serve the
    /// get. Never waits for the disk.
    func object(for request: GetRequest) -> Object? {
        let view = control.publishedView.withLock { $0 }
        guard let token = view.tokenForDirectRead(of: request, defaultingTo: defaultRead),
            !isTraced || ServiceContext.current == nil
        else { return nil }
        let began = Clock.now()
        let object: Object
        switch try? control.storage.reader.readIfCached(token: token, key: request.key) {
        case .found(let found) where found.hasRegister: return nil
        case .found(let found): object = found
        case .absent: object = Object()
        case .wouldBlock, nil: return nil
        }
        // A transfer waits until the shards have the new view, but not for this thread. If the view has changed, the
        // partition may have moved before the read.
        guard control.publishedView.withLock({ $0 === view }) else { return nil }
        let nanoseconds = began.nanoseconds(to: Clock.now())
        observers.observe(
            .request(
                AnsweredRequest(operation: .get, interface: .embedded, outcome: .ok, nanoseconds: nanoseconds, shard: 0)
            ))
        if object.siblings.count > 1, let read = SiblingRead(of: object, at: control.storage.time.milliseconds()) {
            observers.observe(.siblings(read))
        }
        return object
    }
}
