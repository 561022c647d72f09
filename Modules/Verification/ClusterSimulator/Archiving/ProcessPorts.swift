import Causality
import ClusterArchive
import GroupSnapshots
import KeyQueries
import RowGroups
import StateMachines

/// The ports of one process. They are silent once it has ended.
final class ProcessPorts: ArchiverPort, Scheduler {
    /// The time after which the tokens change, in nanoseconds.
    private static let tokenPeriod: Int64 = 7 * FaultInjector.second

    let node: Int
    let ownerCount: Int = 3
    /// `nil` for the timers of the bucket, in which a call can take effect after its caller has died.
    private let life: UInt32?
    private unowned let nodes: ArchiverNodes

    init(of node: Int, life: UInt32?, among nodes: ArchiverNodes) {
        self.node = node
        self.life = life
        self.nodes = nodes
    }

    /// Returns the number that stands for the tokens at a time. It stops changing, so that the cluster can be idle.
    static func tokens(at time: Int64) -> Int64 { min(time / tokenPeriod, 3) }

    var isAlive: Bool { nodes.cluster.life(of: node) == life }
    var now: Instant { Instant(nanoseconds: nodes.cluster.now) }
    var tokens: ByteBuffer? { ByteBuffer(integer: Self.tokens(at: nodes.cluster.now)) }
    var condition: ClusterCondition { nodes.site.condition(at: node) }

    var time: CommonTime {
        let time = nodes.site.time(at: node)
        if time.agreement == .vouched { nodes.times.note(reading: time.wall, at: nodes.cluster.now) }
        return time
    }

    func draw() -> UInt64 { nodes.generator.next() }

    func after(_ delay: Duration, then next: @escaping () -> Void) {
        nodes.cluster.after(max(delay.nanoseconds, 0)) { [self] in if life == nil { next() } else { resume(next) } }
    }

    func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
        guard isAlive else { return }
        nodes.cluster.perform(request, on: group, at: node) { outcome in self.resume { next(outcome) } }
    }

    func perform(_ query: KeyQuery, then next: @escaping (QueryAnswer) -> Void) {
        guard isAlive else { return }
        nodes.site.perform(query, at: node) { answer in self.resume { next(answer) } }
    }

    func observe(_ event: ArchiverEvent) {
        guard isAlive else { return }
        switch event {
        case .published(let point, let began, _): nodes.times.beginnings[point.number] = began.nanoseconds
        case .broke(let reason): nodes.site.report("archiver \(node) breaks \(reason)")
        case .problemChanged(let problem):
            nodes.site.report("archiver \(node): \(problem?.description ?? "all is well")")
        }
    }

    private func resume(_ next: @escaping () -> Void) {
        guard isAlive else { return }
        let pause = nodes.site.pause(of: node)
        if pause > 0 { after(.nanoseconds(pause), then: next) } else { next() }
    }
}
