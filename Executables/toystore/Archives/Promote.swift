import ArchivePlaces
import ArgumentParser
import ClusterArchive
import CommandSupport
import DataBackups
import Ring
import Standby

/// Ends a cluster's time as a standby.
struct Promote: Verb, Sendable {
    static let configuration = CommandConfiguration(
        abstract: "Let a standby serve clients, and stop following for good.",
        discussion: """
            A standby is a cluster that toystore restore --follow fills. If its archive can be read, the latest whole \
            point is applied first. If the archive is gone, the standby keeps the point that it has. If its \
            place refuses this command, nothing changes. The command \
            needs neither the primary nor a follower, and can be repeated.

            The primary does not learn of it. If that still runs, first stop its clients, and run \
            toystore wait --archive there.

            Exits with 1 if the first copy is not complete, or a point that was begun cannot be completed.
            """)

    @Option(
        name: .customLong("archive"),
        help: ArgumentHelp("The archive, which then must be readable. (default: the follower's)", valueName: "place"))
    var place: String?
    @OptionGroup var archive: ArchiveOptions
    @Flag(help: "Do not read the archive: keep the point that the standby has.") var noArchive: Bool = false
    @Flag(help: "Promote even if the data is incomplete, or a mixture of two points.") var acceptLoss: Bool = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    private static let purpose: String = "promote the cluster"

    func run(on console: Console) async throws(CommandFailure) {
        guard place == nil || !noArchive else {
            throw CommandFailure(.usage, "give only one of --archive and --no-archive.")
        }
        if let place { _ = try ArchivePlace(argument: place) }
        console.ifInterrupted(say: "Run the command again.")
        let outcome: Promotion.Outcome = try await cluster.withMembers(on: console, to: Self.purpose) { links in
            let cipher: (any Cipher)? = try noArchive ? nil : archive.cipher(on: console)
            return try await console.interruption.delaying { try await promote(through: links, cipher, on: console) }
        }
        let report = PromotionReport(outcome.record, setback: outcome.setback, unconfirmed: outcome.unconfirmed)
        try console.write(cluster.json ? report.json : report.text, effect: " The cluster is promoted.")
    }

    private func promote(through links: MemberLinks, _ cipher: (any Cipher)?, on console: Console) async throws
        -> Promotion.Outcome
    {
        let loop = JobLoop()
        let scratch = ScratchFolder(environment: console.environment)
        let port = RemoteStandby(links, on: loop, console: console)
        let result: Result<Promotion.Outcome, any Error>
        do {
            let outcome = try await loop.run { (next: @escaping FollowCompletion<Promotion.Outcome>) in
                let source = PromotionSource(
                    cipher: cipher, scratch: scratch.bucket(on: loop), isRequired: place != nil
                ) {
                    Self.bucket(at: place ?? $0, on: loop, console: console)
                }
                Promotion(of: port.link, from: noArchive ? nil : source, acceptsLoss: acceptLoss).run(then: next)
            }
            result = .success(outcome)
        } catch let failure as FollowFailure {
            result = .failure(port.failure(failure, to: Self.purpose))
        } catch {
            result = .failure(error)
        }
        await loop.shutDown()
        await scratch.remove()
        return try result.get()
    }

    private static func bucket(at text: String, on loop: JobLoop, console: Console) -> Result<
        any Bucket, ArchiveFailure
    > {
        do throws(ArchiveFailure) {
            let place = try ArchivePlace(text)
            console.remark("catching up with \(place)\n")
            return .success(try place.bucket(for: .reading, environment: console.environment, on: loop))
        } catch {
            // Settings that this command lacks do not mean that the archive is gone.
            return .failure(ArchiveFailure(.invalid, error.description))
        }
    }
}
