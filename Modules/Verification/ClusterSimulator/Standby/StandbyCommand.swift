import Causality
import ClusterArchive
import ClusterBackup
import GroupSnapshots
import Ring
import Standby
import StateMachines
import TableItems

/// The ports of one process of `restore --follow` or `promote`. What it has sent arrives even after its death.
final class StandbyCommand: Scheduler, StandbyPort {
    private static let timeout: Duration = .seconds(1)
    private static let silence: ApplyFailure = ApplyFailure(.unavailable, "the node does not answer")

    var isDead: Bool = false
    private unowned let cluster: StandbyCluster
    /// The hosts of the members in the last description.
    private var members: [Int] = [0, 1, 2]
    /// The host that gets the requests for any node, until it fails one.
    private var contact: Int?

    init(at cluster: StandbyCluster) {
        self.cluster = cluster
    }

    var now: Instant { cluster.world.instant }
    var time: CommonTime { CommonTime(cluster.tables.wall) }

    func draw() -> UInt64 { cluster.generator.next() }

    func after(_ delay: Duration, then next: @escaping () -> Void) {
        cluster.after(delay.nanoseconds) { if !self.isDead { next() } }
    }

    func describe(then next: @escaping (ApplyResult<ClusterDescription>) -> Void) {
        let description = cluster.port(of: chooseContact())?.description
        if let description {
            members = description.makeRing().members.compactMap { cluster.world.directory.hostOfNode[$0.id] }
        } else {
            contact = nil
        }
        after(.milliseconds(1)) { next(description.map { .success($0) } ?? .failure(Self.silence)) }
    }

    func apply(_ request: ApplyRequest, at member: NodeID?, then next: @escaping (ApplyAnswer) -> Void) {
        let host = member.flatMap { cluster.world.directory.hostOfNode[$0] } ?? chooseContact()
        let node = cluster.port(of: host)
        var completion: ((ApplyAnswer) -> Void)? = { [self] answer in
            cluster.world.trace.printer?("\(now) host \(host) answers \(request) with \(answer)")
            if case .failed(let failure) = answer, failure.kind == .unavailable, host == contact { contact = nil }
            next(answer)
        }
        after(node == nil ? .milliseconds(1) : Self.timeout) { completion.take()?(.failed(Self.silence)) }
        cluster.pass(.request(request)) {
            guard let node, node.isRunning else { return }
            ApplyDesk(at: node).serve(Self.recoded(request)) { answer in
                self.after(.milliseconds(1)) { completion.take()?(Self.recoded(answer)) }
            }
        }
    }

    func addTokens(_ row: ByteBuffer, then next: @escaping (ApplyResult<Void>) -> Void) {
        preconditionFailure("the archive has no tokens, but a follower adds \(row)")
    }

    private func chooseContact() -> Int {
        let host = contact ?? members[Int(draw() % UInt64(members.count))]
        contact = host
        return host
    }

    private static func recoded<Message: Packable>(_ message: Message) -> Message {
        do { return try Message(packed: message.packed) } catch {
            preconditionFailure("\(message) cannot be decoded: \(error)")
        }
    }
}
