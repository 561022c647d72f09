import ClusterArchive
import ClusterClient
import CommandSupport
import Ring
import Standby
import StateMachines
import TableEngine
import TableItems

/// Sends the requests of a restore from an archive, and those for the logbook.
package struct ApplyClient: Sendable {
    private static let mismatch: CommandFailure = CommandFailure(
        .cannotServe, "the node's answer does not fit its question. Make sure that it has the release of toystore.")

    private let links: MemberLinks
    private let purpose: String

    package init(_ links: MemberLinks, to purpose: String = "restore from an archive") {
        self.links = links
        self.purpose = purpose
    }

    /// Returns the first claim that the cluster has got for an archive.
    func claim(_ claim: RestoreClaim?, for archive: UInt64) async throws -> RestoreClaim? {
        guard case .claim(let first) = try await ask(.claim(archive: archive, claim)) else { throw Self.mismatch }
        return first
    }

    func id(ofTable name: String) async throws -> UInt64? {
        guard case .table(let table) = try await ask(.draft(.lookUp(table: name))) else { throw Self.mismatch }
        return table?.schema.id
    }

    package func readLogbook() async throws -> LogbookReport {
        guard case .logbook(let report) = try await ask(.logbook(.report)) else { throw Self.mismatch }
        return report
    }

    /// Sends a request once. A failure to reach the node is an answer too.
    package func send(_ request: ApplyRequest) async -> ApplyAnswer {
        do {
            return try await exchange(request)
        } catch {
            return .failed(ApplyFailure(error.status == .cannotServe ? .unavailable : .refused, "\(error)"))
        }
    }

    /// Repeats a request for a while if the cluster is unavailable, and throws any failure.
    package func ask(_ request: ApplyRequest) async throws -> ApplyAnswer {
        func isFinal(_ answer: ApplyAnswer) -> Bool {
            if case .failed(let failure) = answer { failure.kind != .unavailable } else { true }
        }
        let answer: ApplyAnswer = try await links.bulk.attempt(to: purpose, until: isFinal) {
            (_) async throws(ClientFailure) in try await exchange(request)
        }
        if case .failed(let failure) = answer { throw failure }
        return answer
    }

    private func exchange(_ request: ApplyRequest) async throws(ClientFailure) -> ApplyAnswer {
        let bytes = try await links.contact.apply(request.packed, timeout: links.timeout)
        return (try? ApplyAnswer(packed: bytes)) ?? .failed(ApplyFailure(.refused, Self.mismatch.message))
    }
}
