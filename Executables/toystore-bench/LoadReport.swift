import ClusterLoadGenerator
import Coordinator
import Foundation
import ProcessOutput
import StateMachines

/// The result of a load, as text and as JSON.
struct LoadReport: Codable {
    /// The results of one kind of request.
    struct Operation: Codable {
        let name: String
        /// Answers to requests that started during the measurement.
        let operations: Int
        /// Answers per second that arrived during the measurement.
        let perSecond: Double
        /// In microseconds.
        let latency: LatencySummary?
        /// Counts by kind; kinds that did not occur are absent.
        let failures: [String: Int]

        var failuresText: String {
            failures.sorted { $0.key < $1.key }.map { "\($0.key) \(NumberText.grouped($0.value))" }.joined(
                separator: ", ")
        }

        /// Whether most requests have failed. A set-if-absent is meant to be refused if its key has a value.
        var hasMostlyFailed: Bool {
            let isConditional: Bool = name == LoadPlan.Write.setIfAbsent.rawValue
            let meant: Int = isConditional ? failures[LoadFailureKind.refused.rawValue] ?? 0 : 0
            return failures.values.reduce(0, +) - meant > operations + meant
        }
    }

    let cluster: String
    let load: String
    /// The beginning of all keys.
    let prefix: String
    /// The units of the fields whose names lack them.
    let units: [String: String]
    let machine: MachineDescription
    /// The duration of the measurement.
    let seconds: Double
    let operations: [Operation]
    /// The requested rate of an open loop.
    let rate: Int?
    /// Requests that an open loop could not send in time, because too many were in flight.
    let unsent: Int
    /// Failed writes that may have been applied, and the most of them on one connection.
    let unknown: Int
    let mostUnknownOfOneConnection: Int
    /// The longest time without a successful answer, in microseconds.
    let longestGap: Double
    /// Gets that found no value.
    let absent: Int
    /// Keys that could not be written before the measurement.
    let unwrittenKeys: Int
    /// Keys that the load has left out, because the time to write them was over.
    let omittedKeys: Int?
    /// CPU time of this process during the measurement.
    let cpuSeconds: Double
    /// The same for each answer, in microseconds.
    let cpuMicrosecondsPerOperation: Double?
    /// The part of it that the load generator's own threads used.
    let generatorMicrosecondsPerOperation: Double?
    /// Whether the CPU time includes the nodes.
    let nodesInProcess: Bool
    /// The nodes that no longer answered at the end.
    let lostNodes: [String]
    /// The members that a routed load has never reached.
    let unreachedMembers: [String]?
    /// What has ended in each second.
    let timeline: [LoadTimeline.Second]?
    /// What the reads have got that they should not have.
    let faults: ReadFaults?
    /// Whether the quorums promise that no value is missing or old.
    var readsMustBeCurrent: Bool?
    /// The number of keys that a run with `--target` may have left in the cluster.
    var keysLeft: Int?

    /// Why the figures do not describe a working cluster.
    struct Flaw: Error, Equatable, CustomStringConvertible {
        let description: String
    }

    init(
        _ result: LoadResult, plan: LoadPlan, cluster: String, isOwnCluster: Bool, unwrittenKeys: Int, omittedKeys: Int?
    ) {
        let tally = result.tally
        self.cluster = cluster
        load = Self.describe(plan)
        prefix = plan.prefix
        units = [
            "latency": "microseconds", "longestGap": "microseconds", "maxLatency": "microseconds", "rate": "per second",
        ]
        machine = .current
        seconds = Double(result.window) / 1e9
        operations = plan.mix.operations.map { kind in
            let (name, operation): (String, OperationTally) = (
                kind == .put ? plan.write.rawValue : kind.rawValue, tally[kind]
            )
            let failures = LoadFailureKind.allCases.map { ($0.rawValue, operation.failures($0)) }.filter { $0.1 > 0 }
            return Operation(
                name: name, operations: operation.latencies.count, perSecond: result.rate(of: operation),
                latency: operation.latencies.summary, failures: Dictionary(uniqueKeysWithValues: failures))
        }
        if case .open(let rate, _) = plan.pace {
            self.rate = rate
        } else {
            rate = nil
        }
        unsent = tally.unsent
        (unknown, mostUnknownOfOneConnection) = (tally.unknown, tally.mostUnknownOfOneConnection)
        longestGap = Double(tally.longestGap) / 1000
        absent = tally.absent
        self.unwrittenKeys = unwrittenKeys
        self.omittedKeys = omittedKeys
        cpuSeconds = Double(result.processTime) / 1e9
        let answers = Double(tally.answeredInTime)
        cpuMicrosecondsPerOperation = answers > 0 ? Double(result.processTime) / 1000 / answers : nil
        generatorMicrosecondsPerOperation = answers > 0 ? Double(result.generatorTime) / 1000 / answers : nil
        nodesInProcess = isOwnCluster
        lostNodes = result.lostTargets.map(\.description).sorted()
        unreachedMembers = plan.routes == nil ? nil : result.unreachedMembers.map(\.description).sorted()
        (timeline, faults) = (tally.timeline.seconds(within: result.window), tally.faults)
    }

    /// The reason for the command to fail. Single failed requests are not a reason.
    var flaw: Flaw? {
        if let faults, faults.wrong > 0 {
            return Flaw(description: "reads have got wrong values: \(Self.describe(faults))")
        }
        if let faults, faults != ReadFaults(), readsMustBeCurrent == true {
            return Flaw(
                description: "reads have missed acknowledged writes: \(Self.describe(faults)); if the nodes' --read "
                    + "and --write are less than majorities, give --r and --w")
        }
        if operations.allSatisfy({ $0.operations == 0 }) {
            return Flaw(description: "no request was answered")
        }
        if let operation = operations.first(where: { $0.operations == 0 && !$0.failures.isEmpty }) {
            return Flaw(description: "no \(operation.name) was answered")
        }
        guard lostNodes.isEmpty else {
            return Flaw(description: "\(lostNodes.joined(separator: ", ")) no longer answered at the end")
        }
        return operations.first(where: \.hasMostlyFailed).map {
            Flaw(description: "most \($0.name)s have failed: \($0.failuresText)")
        }
    }

    private static func describe(_ faults: ReadFaults) -> String {
        [(faults.wrong, "wrong"), (faults.missing, "missing"), (faults.old, "old")]
            .map { "\(NumberText.grouped($0.0)) \($0.1)" }.joined(separator: ", ")
    }

    static func describe(keysLeft count: Int, prefix: String) -> String {
        let (first, last): (ByteBuffer, ByteBuffer) = (
            RequestMaker.key(0, prefix: prefix), RequestMaker.key(count - 1, prefix: prefix)
        )
        return "\(String(buffer: first)) to \(String(buffer: last)); toystore delete --prefix \(prefix) deletes them"
    }

    /// Describes the load in words.
    static func describe(_ plan: LoadPlan) -> String {
        let pace =
            switch plan.pace {
            case .closed(let inFlight): "closed loop, \(plan.connectionCount) connections × \(inFlight) in flight"
            case .open(let rate, _):
                "open loop, \(NumberText.grouped(rate)) requests/s on \(plan.connectionCount) connections"
            }
        let quorums = [plan.options.read.map { "R \($0)" }, plan.options.write.map { "W \($0)" }].compactMap {
            $0
        }
        return
            ([
                pace, plan.write == .put ? "\(plan.mix)" : plan.write.rawValue,
                "values of \(NumberText.grouped(plan.valueByteCount)) bytes",
                "\(NumberText.grouped(plan.keys)) keys" + (plan.skew > 0 ? " with a skew of \(plan.skew)" : ""),
            ] + (quorums.isEmpty ? ["default R and W"] : quorums) + (plan.options.sloppy ? [] : ["strict"])
            + (plan.routes == nil
                ? [] : ["routed" + (plan.zones.map { " within \($0.sorted().joined(separator: " and "))" } ?? "")]))
            .joined(separator: ", ")
    }

    /// The report as JSON, with a newline at its end.
    var json: String {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
            return String(decoding: try encoder.encode(self), as: UTF8.self) + "\n"
        }
    }

    /// The report as a table.
    var text: String {
        var rows = [["", "operations", "ops/s", "p50", "p90", "p99", "p99.9", "max", "failed"]]
        for operation in operations {
            let latencies = operation.latency.map { [$0.p50, $0.p90, $0.p99, $0.p999, $0.max].map(Figure.latency) }
            rows.append(
                [
                    operation.name, NumberText.grouped(operation.operations),
                    Figure.fixed(operation.perSecond, digits: 0),
                ]
                    + (latencies ?? Array(repeating: "–", count: 5))
                    + [NumberText.grouped(operation.failures.values.reduce(0, +))])
        }
        var notes = [
            ("cluster", cluster), ("load", load), ("machine", "\(machine.cores) cores, \(machine.model)"),
            ("measured", "\(Figure.fixed(seconds, digits: 1)) s"),
        ]
        notes += TimelineChart(seconds: timeline ?? []).notes
        if let faults, operations.contains(where: { ["get", "scan"].contains($0.name) }) {
            let excuse: String =
                switch readsMustBeCurrent {
                case _ where faults.missing + faults.old == 0, true?: ""
                case false?: "; the quorums allow the last two"
                case nil: "; no target has sent its routing table, so it is unknown whether the quorums allow these"
                }
            notes.append(("values read", Self.describe(faults) + excuse))
        }
        for operation in operations where !operation.failures.isEmpty {
            notes.append(("failed \(operation.name)s", operation.failuresText))
        }
        if unknown > 0 {
            notes.append(("unknown", "\(NumberText.grouped(unknown)) failed writes may have been applied"))
        }
        if operations.contains(where: { !$0.failures.isEmpty }) {
            notes.append(("longest gap", "\(Figure.latency(longestGap)) without a success"))
        }
        if !lostNodes.isEmpty {
            notes.append(("lost", lostNodes.joined(separator: ", ")))
        }
        if let unreachedMembers, !unreachedMembers.isEmpty {
            notes.append(
                ("not reached", unreachedMembers.joined(separator: ", ") + "; other replicas got the requests"))
        }
        if unsent > 0 {
            notes.append(
                (
                    "not sent",
                    "\(NumberText.grouped(unsent)) requests could not be sent in time: the cluster is slower than the rate, and the real latencies are longer than shown"
                ))
        }
        if absent > 0 {
            notes.append(("absent", "\(NumberText.grouped(absent)) gets found no key"))
        }
        if unwrittenKeys > 0 {
            notes.append(
                ("not written", "\(NumberText.grouped(unwrittenKeys)) keys could not be written before the measurement")
            )
        }
        if let omittedKeys {
            let count = NumberText.grouped(omittedKeys)
            notes.append(("left out", "\(count) more keys were not written in time; --keys lifts the time limit"))
        }
        if let keysLeft, keysLeft > 0 { notes.append(("keys left", Self.describe(keysLeft: keysLeft, prefix: prefix))) }
        if let each = cpuMicrosecondsPerOperation, let own = generatorMicrosecondsPerOperation {
            let share =
                nodesInProcess
                ? ", \(Figure.fixed(own, digits: 1)) µs of it in the load generator" : " (load generator only)"
            notes.append(
                (
                    "CPU",
                    "\(Figure.fixed(cpuSeconds, digits: 1)) s in this process, \(Figure.fixed(each, digits: 1)) µs per operation\(share)"
                ))
        }
        return Table(figures: rows).text() + "\n" + notes.map { "\($0): \($1)\n" }.joined()
    }
}
