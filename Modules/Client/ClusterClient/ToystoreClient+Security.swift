import AccessControl
import RPCFraming
import StateMachines

extension ToystoreClient {
    /// Sends an administrator's command about tokens or TLS. The standard time limit lets a node wait twice for
    /// members that are silent.
    package func send(_ command: SecurityCommand, timeout: Duration? = nil) async throws(ClientFailure)
        -> SecurityAnswer
    {
        let repetition: Repetition = if case .revoke = command { .never } else { .harmless }
        let question = Question(
            kind: .security, target: .givenNodes, repetition: repetition,
            deadline: deadline(after: timeout ?? .seconds(15))
        ) { command.encode(into: &$1) }
        return try await ask(question).decode { (payload) throws(DecodingFailure) in
            try SecurityAnswer(decoding: &payload)
        }
    }
}
