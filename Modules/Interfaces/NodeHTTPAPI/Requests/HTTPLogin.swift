import FoundationEssentials
import NIOCore
import NIOHTTP1
import NodeDashboard
import NodeGate

/// Logs in each request to a node with a secret, before its body is read. A connection does not remember a token,
/// because a proxy may send the requests of several clients over it.
enum HTTPLogin {
    /// The challenge of a 401. It does not offer Basic, which a browser would remember and send for any page.
    static let challenge: String = "Bearer realm=\"toystore\""

    /// Throws unless the request may go on to the gate. The files of the dashboard have its login, so they need none.
    static func check(_ head: RequestHead, of visitor: any Visitor) throws(Problem) {
        do throws(LoginRefusal) {
            guard visitor.isEncrypted else { return try visitor.enterInPlaintext() }
            guard DashboardFile.at(head.target.path) == nil else { return }
            try visitor.logIn(token: head.authorization.map(token), name: nil)
        } catch {
            throw Problem(error)
        }
    }

    /// Returns the token of `Bearer TOKEN`, or of Basic with any user, or with the token as the user. It is empty if
    /// the field is neither.
    static func token(in field: String) -> ByteBuffer {
        let words = field.utf8.split(separator: UInt8(ascii: " "))
        guard words.count == 2 else { return ByteBuffer() }
        switch Substring(words[0]).lowercased() {
        case "bearer":
            return ByteBuffer(bytes: words[1])
        case "basic":
            let pair = Data(base64Encoded: Data(words[1]))?.split(separator: UInt8(ascii: ":"), maxSplits: 1)
            return ByteBuffer(bytes: pair?.last ?? Data())
        default:
            return ByteBuffer()
        }
    }
}
