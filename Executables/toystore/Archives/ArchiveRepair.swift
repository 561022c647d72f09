import ArchivePlaces
import ClusterArchive
import ClusterBackup
import CommandSupport
import DataBackups
import ProcessOutput
import Ring
import Standby

/// Gives the archiver an order, and waits until it has taken it.
struct ArchiveRepair {
    private struct Outcome: Encodable {
        let archiver: String
        let place: String
    }

    /// It covers the longest pause of a failing archiver, and a change to the next one.
    private static let patience: Duration = .seconds(90)

    /// The place to adopt, or `nil` to order new bases.
    private let place: String?

    init(adopting text: String?) throws(CommandFailure) {
        do throws(ArchiveFailure) {
            place = try text.map(ArchivePlace.init(_:))?.description
        } catch {
            throw CommandFailure(.usage, "\(error).")
        }
    }

    func run(in cluster: ConnectionOptions, on console: Console) async throws(CommandFailure) {
        let purpose = "repair the archive"
        let status: ArchiveStatus = try await cluster.withMembers(on: console, to: purpose) {
            try await order(through: ApplyClient($0, to: purpose), in: $0.cluster.membership, on: console)
        }
        if let place, status.place != place {
            throw CommandFailure(
                .no,
                "\(status.archiver) still archives to \(status.place). Restart all nodes with \(place) as their "
                    + "--archive, and try again.")
        }
        let text = "\(status.archiver) \(place == nil ? "makes new bases in" : "archives to") \(status.place)\n"
        try console.write(cluster.json ? Outcome(archiver: status.archiver, place: status.place).json : text)
    }

    /// Throws if no archiver with one of these settings would take the order.
    func check(against places: [String]) throws(CommandFailure) {
        guard let place, !places.isEmpty, !places.contains(place) else { return }
        let settings: String = places.map(PrintedCommand.quoted).joined(separator: " or ")
        throw CommandFailure(
            .no,
            "the nodes run with --archive \(settings). Spell the place in that way, or first restart all nodes with "
                + "--archive \(PrintedCommand.quoted(place)).")
    }

    private func order(through client: ApplyClient, in membership: Membership, on console: Console) async throws
        -> ArchiveStatus
    {
        // A damaged logbook names the places only after the order has cleared it.
        if case .logbook(let report) = await client.send(.logbook(.report)) {
            try check(against: report.places(of: membership.records))
        }
        _ = try await client.ask(.logbook(place.map { .orderAdoption(place: $0) } ?? .orderBase))
        let deadline = ContinuousClock.now + Self.patience
        let line = "waiting for the archiver"
        var display = ProgressDisplay(on: console)
        defer { display.clear() }
        while true {
            let report = try await client.readLogbook()
            if !report.hasOrder, let status = report.status { return status }
            try check(against: report.places(of: membership.records))
            guard ContinuousClock.now < deadline else {
                let reason = report.problem ?? "See toystore status"
                throw CommandFailure(.cannotServe, "the order is stored, but not carried out yet. \(reason).")
            }
            display.show(line, line: line, at: .now)
            try await Task.sleep(for: .milliseconds(500))
        }
    }
}
