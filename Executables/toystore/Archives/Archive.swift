import ArchivePlaces
import ArgumentParser
import Causality
import ClusterArchive
import CommandSupport
import DataBackups

/// Shows or verifies an archive.
struct Archive: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Show the window, the size and the contents of an archive.",
        discussion: """
            It needs no cluster, and changes nothing. For S3, it reads AWS_ENDPOINT_URL_S3, AWS_REGION and the usual \
            variables or file with the keys.

            Each part has a full copy, its base, and the changes since. Its size is that of both. A key counts as \
            a change at each point at which it was written or deleted. toystore restore brings the data back.

            Exits with 1 if a file is missing that the last point needs.
            """)

    @Argument(help: "The folder, or s3://BUCKET/PREFIX, that the nodes have as --archive.", completion: .directory)
    var place: String
    @Flag(help: "Read all files, and check that each point has what it needs. Exits with 1 if any is damaged.")
    var verify: Bool = false
    @OptionGroup var options: ArchiveOptions
    @Flag(help: "Print the result as JSON.") var json: Bool = false

    func run(on console: Console) async throws(CommandFailure) {
        guard try PlaceKind(of: place, prefersArchive: true) == .archive else {
            throw CommandFailure(.usage, "\(place) is a backup, and not an archive. Use toystore backup --verify.")
        }
        try await Self.show(place, with: options, verifies: verify, asJSON: json, on: console)
    }

    static func show(_ place: String, with options: ArchiveOptions, verifies: Bool, asJSON: Bool, on console: Console)
        async throws(CommandFailure)
    {
        let report: ArchiveReport = try await options.withArchive(at: place, on: console) { archive in
            let index = try await archive.index()
            let now = archive.loop.time.wall
            let bytes: Int = try await archive.run { $0.measure(then: $1) }
            var report = ArchiveReport(archive.label, index, bytes: bytes, now: now)
            var findings: ArchiveVerdict? = if verifies { try await verdict(of: archive, on: console) } else { nil }
            if let newest = index.points.last {
                do {
                    let manifest: PointManifest = try await archive.run { $0.manifest(of: newest.number, then: $1) }
                    if !verifies {
                        let count: Int = newest.number - manifest.firstNeededPoint + 1
                        if count > 1000 { console.remark("checking the files of \(count) points\n") }
                        let listed: ArchiveVerdict = try await archive.run {
                            ArchiveVerification.checkFiles(of: manifest, in: $0, then: $1)
                        }
                        findings = listed.losses.isEmpty ? nil : listed
                    }
                    report.parts = ArchiveReport.Part.all(of: manifest, in: index, losses: findings?.losses ?? [])
                    if !manifest.contents.lackedSites.isEmpty { report.lackedSites = manifest.contents.lackedSites }
                } catch let failure as ArchiveFailure where verifies && failure.kind != .unavailable {
                    // The verdict names it, or the point was retired meanwhile.
                }
            }
            report.verification = findings.map { VerdictReport($0, index) }
            return report
        }
        try console.write(asJSON ? report.json : report.text(for: console.screen))
        if let failure = report.failure { throw failure }
    }

    private static func verdict(of archive: OpenArchive, on console: Console) async throws -> ArchiveVerdict {
        let job = try await archive.loop.hold { ArchiveVerification(of: archive.reader.value) }
        return try await archive.showing("verifying", on: console) {
            (job.value.readPoints, job.value.pointCount)
        } during: {
            try await archive.run { _, next in job.value.run(then: next) }
        }
    }
}
