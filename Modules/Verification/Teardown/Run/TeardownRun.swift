import Foundation
import Histories
import ProcessOutput

/// One run: a cluster starts, clients use it while faults happen, the faults end, and the result is checked.
///
/// ```swift
/// let verdict = try await TeardownRun(of: MySystem(), RunOptions(seed: 1)).run { print($0) }
/// print(verdict.report)
/// ```
///
/// If the system allows it, the first run of a program replaces its process by one that executes the same command in a
/// sandbox: network and process namespaces of its own. So begin it before anything else that is seen outside.
public struct TeardownRun: Sendable {
    private let system: any SystemUnderTest
    private let options: RunOptions
    private let record: String?

    /// Creates a run. `record` is the file for its events, if they are to be kept. If a rule is broken, the output of
    /// the nodes is kept too, in the folder `RECORD.logs`.
    ///
    /// - Precondition: The number of nodes is one of ``RunOptions/nodeCounts``, and the length is 1 second to
    ///   ``RunOptions/longest``.
    public init(of system: any SystemUnderTest, _ options: RunOptions, record: String? = nil) {
        precondition(
            RunOptions.nodeCounts.contains(options.nodes) && (1...RunOptions.longest).contains(options.seconds),
            "a run cannot have \(options.nodes) nodes or \(options.seconds) seconds")
        self.system = system
        self.options = options
        self.record = record
    }

    /// Runs until the end, until a rule is broken, until SIGINT or SIGTERM, or until the task is cancelled. All
    /// processes have ended then, and everything that belongs to the run has been removed. `say` gets lines about the
    /// progress.
    ///
    /// Throws if the network, the folder of the nodes or the record cannot be created.
    public func run(_ say: @escaping @Sendable (String) -> Void = { _ in }) async throws -> RunVerdict {
        let network = try await network(say)
        let directory = FileManager.default.temporaryDirectory.appendingPathComponent("teardown-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(at: directory) }
        say(
            "seed \(options.seed): \(system.name) with \(options.nodes) nodes"
                + (options.command.isEmpty ? "" : "; the same again: \(options.command)"))
        return try await Interruption.ending(say) { try await run(on: network, in: directory.path, say) }
    }

    private func network(_ say: @Sendable (String) -> Void) async throws -> any TestNetwork {
        if Sandbox.isInside {
            try await Sandbox.prepare()
            return try await SwitchedNetwork(seed: options.seed)
        }
        switch await Sandbox.availability() {
        case .available:
            try Sandbox.enter(ProgramStart.arguments)
        case .unavailable(let reason):
            let chosen = options.faults ?? []
            guard chosen.isEmpty || chosen.contains(where: { $0.capability == nil }) else {
                throw NetworkFailure("none of the chosen faults is possible here: \(reason)")
            }
            say("The nodes use loopback addresses, and no fault of the network is possible: \(reason)")
            return LoopbackNetwork()
        }
    }

    private func run(
        on network: any TestNetwork, in directory: String, _ say: @escaping @Sendable (String) -> Void
    ) async throws -> RunVerdict {
        let description = RunDescription(system, options, plan: options.plan(for: system, on: network))
        let recorder = try record.map { path throws(RunRecordFailure) in try RunRecorder(path, description) }
        // The output of an earlier run does not belong to the new record.
        if let record { try? FileManager.default.removeItem(atPath: "\(record).logs") }
        let (events, input) = AsyncStream.makeStream(of: RunEvent.self)
        let bed = TestBed(system, on: network, in: directory) { input.yield($0) }
        let progress = RunProgress(say)
        let conductor = RunConductor(
            options: options, plan: description.plan, bed: bed, input: input, progress: progress)
        let cluster = LiveCluster(description: description, bed: bed, input: input, progress: progress)
        let verdict = await withTaskGroup(of: Void.self) { group in
            group.addTask {
                await conductor.run()
                input.finish()
            }
            let verdict = await cluster.judge(events, recorder: recorder)
            group.cancelAll()
            return verdict
        }
        // In a task of its own, which is not cancelled with this one.
        await Task {
            await bed.close()
            if verdict.violation != nil, let record { await keepOutput(of: bed, in: "\(record).logs") }
        }.value
        if let failure = recorder?.failure {
            say("\(failure)")
        }
        return verdict
    }

    private func keepOutput(of bed: TestBed, in folder: String) async {
        let files = FileManager.default
        try? files.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for host in await bed.hosts {
            let output = "\(await bed.folder(of: host.index))/output.log"
            try? files.copyItem(atPath: output, toPath: "\(folder)/\(host.name).log")
        }
    }
}
