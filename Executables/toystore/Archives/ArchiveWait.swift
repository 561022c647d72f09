import ClusterArchive
import ClusterClient
import ClusterMessages
import CommandSupport
import DataBackups
import Ring
import Standby

/// Waits until a cluster's archive has a whole point with all writes so far.
struct ArchiveWait {
    /// How long it waits in spite of a problem, because some of those do not stop the points.
    private static let patience: Duration = .seconds(5)
    private static let purpose: String = "wait for the archive"

    /// Whether it waits in spite of problems, and fails instead of warning.
    let insists: Bool
    let deadline: ContinuousClock.Instant?

    func run(in cluster: ConnectionOptions, on console: Console) async throws(CommandFailure) {
        do throws(CommandFailure) {
            try await cluster.withMembers(on: console, to: Self.purpose) { try await wait(through: $0, on: console) }
        } catch {
            guard !insists else { throw error }
            console.remark("the archive may lack recent writes: \(error.message)\n")
        }
    }

    private func wait(through links: MemberLinks, on console: Console) async throws {
        let client = ApplyClient(links, to: Self.purpose)
        let start = ContinuousClock.now
        var wait = PointWait()
        var display = ProgressDisplay(on: console)
        defer { display.clear() }
        while true {
            var problem: String?
            switch await client.send(.logbook(wait.request)) {
            case .logbook(let report): if wait.isEnded(by: report) { return }
            case .failed(let failure) where failure.kind == .refused: throw CommandFailure(.no, "\(failure).")
            case .failed(let failure): problem = failure.description
            default: break
            }
            let isLate = start + Self.patience <= .now
            if isLate, problem == nil { problem = await reportedProblem(through: links) }
            let line = "waiting: \(problem ?? "the archive has yet to make a point")"
            if deadline.map({ $0 <= .now }) == true { throw CommandFailure(.cannotServe, "still \(line)") }
            if isLate, !insists, let problem { throw CommandFailure(.cannotServe, problem) }
            if isLate { display.show(line, line: line, at: .now) }
            // It polls, because the logbook sends no event. A late round also asks for the status, and so is rarer.
            try await Task.sleep(for: .milliseconds(isLate ? 500 : 100))
        }
    }

    private func reportedProblem(through links: MemberLinks) async -> String? {
        guard let json = try? await links.contact.statusJSON() else { return nil }
        let problems: [HealthProblem]? = try? NodeJSON.decode(ClusterStatus.self, from: json).problems
        return problems?.first { $0.kind == HealthProblem.Kind.archive.rawValue }?.message
    }
}
