import ArchivePlaces
import ClusterArchive
import CommandSupport
import FoundationEssentials
import Ring
import Standby

/// Keeps a standby at the latest whole point of an archive, until the command is stopped or the cluster is promoted.
package struct FollowRun: Sendable {
    package let place: String
    package let archive: ArchiveOptions
    package let cluster: ConnectionOptions
    package let rate: ByteRate?

    package init(place: String, archive: ArchiveOptions, cluster: ConnectionOptions, rate: ByteRate?) {
        self.place = place
        self.archive = archive
        self.cluster = cluster
        self.rate = rate
    }

    package func run(on console: Console) async throws(CommandFailure) {
        console.ifInterrupted(say: "A standby stays one. Run the command again to go on, or toystore promote.")
        do {
            try await console.interruption.delaying {
                try await archive.withArchive(at: place, on: console) { opened in
                    try await cluster.withMembers(on: console, to: "follow \(opened.place)") { links in
                        try await follow(opened, through: links, on: console)
                    }
                }
            }
        } catch {
            throw CommandFailure(error, to: "follow the archive")
        }
    }

    private func follow(_ opened: OpenArchive, through links: MemberLinks, on console: Console) async throws {
        let loop = opened.loop
        let port = RemoteStandby(links, on: loop, console: console)
        let follower: JobLoop.Held<StandbyFollower> = try await loop.hold {
            var link = port.link
            link.limits.requests.bytesPerSecond = rate?.bytesPerSecond
            let follower = StandbyFollower(
                of: opened.reader.value, at: Self.absolute(opened.place), scratch: opened.scratch, into: link)
            follower.start()
            return follower
        }
        var log = FollowLog(interval: .seconds(console.isTerminal ? 5 : 60))
        while true {
            let status: StandbyFollower.Status = try await loop.read { follower.value.status }
            if let refusal = status.refusal { throw port.failure(refusal, to: "follow \(opened.place)") }
            let report = FollowReport(status)
            if log.admits(report.state, at: .now) { try console.write(cluster.json ? report.jsonLine : report.line) }
            guard report.state != .promoted else { return }
            try await Task.sleep(for: .milliseconds(250))
        }
    }

    /// Returns a place as `toystore promote` needs it, which may run in another directory.
    private static func absolute(_ place: ArchivePlace) -> String {
        guard case .folder(let path) = place, !path.hasPrefix("/") else { return place.description }
        return FileManager.default.currentDirectoryPath + "/" + path
    }
}
