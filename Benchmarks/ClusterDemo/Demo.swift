import ClusterMessages
import Foundation
import Teardown

/// The whole life of a cluster. While it is loaded, nodes fail, join, are replaced and leave, until none of the first
/// three is left. Then every record is read back.
@MainActor
final class Demo {
    let cluster: Cluster
    private let records: Records
    private let console = Console()
    private var report: Report
    /// The current pass, which must end before the nodes do.
    private(set) var pass: RunningPass?
    /// The percentage of the records that the pass may write or read.
    private var allowance = 0

    private static let patience: Duration = .seconds(120)

    init(_ options: Options, folder: String) throws {
        records = try Records(file: options.words, limit: options.records)
        let needed = min(options.records, 100_000)
        guard records.count >= needed else {
            throw DemoFailure(
                "\(options.words) has \(records.count.grouped) different lines, and \(needed.grouped) are needed")
        }
        report = Report(records: records.count)
        cluster = try Cluster(options, folder: folder)
    }

    /// Runs all steps. Returns whether nothing was wrong.
    func run() async throws -> Bool {
        let start = ContinuousClock.now
        console.say("\(records.count.grouped) records: the lines of \(records.name); every third value is binary")
        try await step("three nodes start") {
            for _ in 1...3 { cluster.startNewNode() }
        }
        try await begin(.load)
        try await step("the load begins", share: 30) {
            try await wait { try await self.unfinishedRecords(\.written, of: self.records.count * 3 / 10) }
        }
        try await changeMembers()
        try await step("the load ends, and hints are delivered", share: 0) {
            try await wait { try await self.unfinishedRecords(\.written, of: self.records.count) }
            try await pass?.end()
            try await wait { try await self.cluster.unfinishedDeliveries() }
        }
        try await readBack()
        report.problems += await stop()
        report.time = start.duration(to: .now)
        report.print()
        return report.isGood
    }

    /// Stops all running nodes, and returns what went wrong.
    func stop() async -> [String] {
        try? await pass?.end()
        pass = nil
        return await cluster.stop()
    }

    private func readBack() async throws {
        let before = try await cluster.anyNode().admin.status()
        let count = cluster.running.count
        try await begin(.readBack)
        try await step(
            "every record is read through \(cluster.running.map(\.name).joined(separator: ", "))", share: 100
        ) {
            try await wait { try await self.unfinishedRecords(\.checked, of: self.records.count * count) }
        }
        report.partitions = before.partitions
        report.copies = before.copies
        report.repaired = try await cluster.anyNode().admin.status().copies - before.copies
    }

    private func begin(_ purpose: Pass.Purpose) async throws {
        pass = try await RunningPass(purpose, of: records, through: cluster.running.map(\.endpoint))
        allowance = 0
    }

    private func unfinishedRecords(_ count: KeyPath<Tally, Int>, of total: Int) async throws -> UnfinishedWork? {
        guard let done = try await pass?.tally[keyPath: count], done < total else { return nil }
        return UnfinishedWork("\(done.grouped) of \(total.grouped) records", amount: total - done)
    }

    // MARK: - Steps

    /// Performs a step, waits until every member has its partitions, and adds the results to the report. Meanwhile, the
    /// pass may write or read another share of the records, in percent.
    func step(_ name: String, share: Int = 10, _ perform: () async throws -> Void) async throws {
        console.say(name)
        let start = ContinuousClock.now
        let ring = try await cluster.running.first?.admin.ring()
        let tally = try await pass?.tally
        allowance += share
        try await pass?.allow(records.count * allowance / 100)
        try await perform()
        try await wait { try await self.cluster.unfinishedTransfers() }
        let time = start.duration(to: .now)
        let newRing = try await cluster.anyNode().admin.ring()
        let newTally = try await pass?.tally
        let requests = tally.flatMap { newTally?.since($0) }
        if let requests, requests.failed > 0 {
            say(
                "\(requests.failed.grouped) requests failed, and were sent again; the last one: \(requests.lastFailure)"
            )
        }
        report.steps.append(
            Report.Step(name: name, time: time, moved: ring.map { newRing.copiesMoved(since: $0) }, tally: requests))
    }

    /// Prints something that has happened in a step.
    func say(_ text: String) {
        console.say("  \(text)")
    }

    /// Waits until `unfinished` returns `nil`, and shows what it returns until then. Fails if that does not change for
    /// two minutes, or if a node ends by itself.
    func wait(for unfinished: () async throws -> UnfinishedWork?) async throws {
        var last: UnfinishedWork?
        var lastChange = ContinuousClock.now
        while true {
            let work: UnfinishedWork?
            do {
                work = try await unfinished()
            } catch let silence as ToystoreOperator.Silence {
                // A node that is starting does not answer yet.
                work = UnfinishedWork("\(silence.node) does not answer yet")
            }
            if let failure = cluster.running.compactMap(\.failure).first { throw DemoFailure(failure) }
            guard let work else { return }
            console.show(work)
            if work != last {
                (last, lastChange) = (work, .now)
            } else if lastChange.duration(to: .now) > Self.patience {
                let failure = try await pass?.tally.lastFailure ?? ""
                throw DemoFailure(
                    "nothing has changed for \(Self.patience.text): \(work.what)"
                        + (failure.isEmpty ? "" : "; the last failure of a request: \(failure)"))
            }
            // Nodes do not announce what they have done, so they are asked again and again.
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}
