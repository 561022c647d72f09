import AccessControl
import ClusterClient

extension ConnectionOptions {
    /// Sends a command about tokens or TLS, and returns the answer, whatever its outcome is.
    package func send(
        _ command: SecurityCommand, to purpose: String, on console: Console
    ) async throws(CommandFailure) -> SecurityAnswer {
        try await withClient(
            on: console, to: purpose, unanswered: "It may have taken effect: look at toystore security."
        ) { (client) async throws(ClientFailure) in
            try await client.send(command, timeout: timeout)
        }
    }
}

extension SecurityAnswer {
    /// Fails unless the command is done. `doubt` says what an unconfirmed one has left behind.
    package func check(to purpose: String, doubt: String) throws(CommandFailure) {
        switch outcome {
        case .done: return
        case .refused: throw CommandFailure(survey.hasMajority ? .no : .cannotServe, "cannot \(purpose): \(reason).")
        case .unconfirmed: throw CommandFailure(.cannotServe, "cannot \(purpose): \(reason). \(doubt)")
        }
    }

    /// A line that names the members which do not have the change yet; empty if all have it.
    package var laggingLine: String {
        lagging.isEmpty ? "" : "not confirmed yet by \(lagging.joined(separator: ", ")): it is sent until it arrives\n"
    }
}
