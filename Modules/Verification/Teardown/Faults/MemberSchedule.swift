import Coordinator
import Histories

/// A fixed sequence of changes to the members, in place of the faults that a seed draws.
public enum MemberSchedule: String, CaseIterable, Sendable {
    /// Two nodes join, and then leave again, while 40 clients use ten keys. Riak lost acknowledged writes in nearly
    /// every such run (basho/riak_kv#1754).
    case joinAndLeave = "join-and-leave"
    /// Four nodes join. Then a new node takes the place of a running member, while another member loses its disk. In
    /// the end, only four members remain. Meanwhile, any node may be killed.
    case resize

    /// The classes of faults that the seed draws in addition.
    var kinds: [FaultKind] {
        switch self {
        case .joinAndLeave: []
        case .resize: [.kill]
        }
    }

    /// How many hosts join during the run.
    var laterHosts: Int {
        switch self {
        case .joinAndLeave: 2
        case .resize: 5
        }
    }

    /// Returns the changes in a run with this number of hosts at the beginning, and this length in nanoseconds.
    /// `lossyHost` is the one whose disk may lose data.
    func changes(hosts: Int, length: Int64, lossyHost: Int) -> [PlannedFault] {
        /// Plans one fault after another, from a time on, both in percent of the run.
        func plan(_ kind: FaultKind, _ targets: [[Int]], from begin: Int64, every gap: Int64) -> [PlannedFault] {
            targets.indices.map { number in
                PlannedFault(
                    number: number, kind: kind, begin: length / 100 * (begin + gap * Int64(number)), duration: 0,
                    hosts: targets[number])
            }
        }
        switch self {
        case .joinAndLeave:
            return plan(.join, [[], []], from: 10, every: 0) + plan(.leave, [[hosts], [hosts + 1]], from: 50, every: 0)
        case .resize:
            let replaced = (lossyHost + 1) % hosts
            let others = (0..<hosts).filter { $0 != lossyHost && $0 != replaced } + [hosts, hosts + 1]
            var leaving = plan(.leave, [[replaced]] + others.map { [$0] }, from: 20, every: 5)
            leaving[0].parameter = 1
            return plan(.join, [[], [], [], []], from: 2, every: 3)
                + plan(.replaceDisk, [[lossyHost]], from: 21, every: 0) + leaving
        }
    }

    /// Changes what the clients do: they read and write with quorums.
    func adjust(_ load: inout WorkloadOptions) {
        (load.read, load.write, load.strictRead, load.strictWrite) = (.quorum, .quorum, .quorum, .quorum)
        guard self == .joinAndLeave else { return }
        load.models = load.models.filter { $0 != .singleWriter }
        load.keysOfEachKind = 10 / max(load.models.count, 1)
        load.clients = 40
        (load.unreadKeys, load.sessionClients, load.sessionKeys) = (0, 0, 0)
    }
}
