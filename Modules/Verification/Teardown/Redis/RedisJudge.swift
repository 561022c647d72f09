import Histories
import StateMachines

/// The history of the calls at the atomic Redis port and on tables, and its checks.
struct RedisJudge {
    private typealias Entry = (ended: Int64, call: RedisCall)

    private let workloads: [RedisWorkload]
    private var databases: [Int: [Entry]] = [:]

    init(_ workloads: [RedisWorkload]) {
        self.workloads = workloads
    }

    /// How the calls of each workload have ended.
    var tallies: [String] {
        workloads.map { (workload: RedisWorkload) -> String in
            let calls: [RedisCall] = workload.databases.flatMap { entries(of: $0).map(\.call) }
            func count(_ outcome: RedisCall.Outcome) -> Int { calls.count { $0.outcome == outcome } }
            return "calls for \(workload.rawValue): \(count(.done)) done, \(count(.notApplied)) not applied, "
                + "\(count(.unknown)) unknown"
        }
    }

    /// Adds a call that has ended, and checks what needs no other call.
    mutating func add(_ call: RedisCall, at time: Int64) -> Violation? {
        databases[call.database, default: []].append((time, call))
        let finding: RedisFinding? =
            call.outcome == .unexpected
            ? RedisFinding(.failuresAreTyped, "a correct command has got the reply \(call.reason)")
            : TransferChecker.checkSum(call)
        return finding.map { violation($0, in: call.database) }
    }

    /// Checks the whole history. Call it after the final reads.
    func check(faultsEnded: Int64) -> Violation? {
        for workload in workloads {
            for database in workload.databases {
                let calls: [RedisCall] = entries(of: database).map(\.call)
                let finding: RedisFinding? =
                    switch workload {
                    case .jobs: JobChecker.check(calls)
                    case .transfers, .tableTransfers: TransferChecker.check(calls)
                    case .tableCounter: TableCounterChecker.check(calls)
                    }
                if let finding: RedisFinding = finding ?? checkGoodput(of: workload, in: database, faultsEnded) {
                    return violation(finding, in: database)
                }
            }
        }
        return nil
    }

    /// Checks that each kind of client is served again, since a database that does nothing breaks no other rule.
    private func checkGoodput(of workload: RedisWorkload, in database: Int, _ faultsEnded: Int64) -> RedisFinding? {
        let calls: [RedisCall] = entries(of: database)
            .filter { $0.ended - faultsEnded >= GoodputChecker.span.lowerBound }.map(\.call)
        let done: [RedisCall] = calls.filter { $0.outcome == .done }
        for action in workload.clients(of: database) {
            let needsJob: Bool = action == .pop || action == .move
            guard needsJob ? done.values(of: action).isEmpty : !done.contains(where: { $0.action == action })
            else { continue }
            return RedisFinding(.goodput, "no \(action) has succeeded from 10 seconds after the faults on")
        }
        guard done.count * 100 < calls.count * 95 else { return nil }
        return RedisFinding(
            .goodput, "\(done.count) of \(calls.count) calls succeeded from 10 seconds after the faults on")
    }

    private func entries(of database: Int) -> [Entry] { databases[database] ?? [] }

    /// Returns the violation, whose story has the calls with its job or transfer, and the last that failed.
    private func violation(_ finding: RedisFinding, in database: Int) -> Violation {
        let all: [Entry] = entries(of: database)
        var involved: [Entry] = all.suffix(1)
        if let number: Int = finding.number {
            involved = all.filter {
                $0.call.action != .readAccounts && ($0.call.number == number || $0.call.values.contains(number))
            }
        }
        let failed: [Entry] = all.filter { $0.call.outcome != .done }.suffix(30)
        var violation: Violation = Violation(finding.invariant, "database \(database): \(finding.what)")
        violation.story = involved.map { "\(Story.mark) \(Instant(nanoseconds: $0.ended)) \($0.call)" }
        violation.story += failed.map { "  \(Instant(nanoseconds: $0.ended)) \($0.call)" }
        return violation
    }
}
