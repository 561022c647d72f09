import FoundationEssentials
import HTTPServing
import NIOCore
import NIOHTTP1
import NodeGate

/// Logs in each request to a node with a secret, before its body is read. A connection does not remember a token,
/// because a proxy may send the requests of several clients over it.
enum HTTPLogin {
    /// Throws unless the request may go on to the gate. The files of the dashboard have its login, so they need none.
    static func check(_ head: RequestHead, of visitor: any Visitor) throws(Problem) {
        do throws(LoginRefusal) {
            guard visitor.isEncrypted else { return try visitor.enterInPlaintext() }
            guard DashboardFile.at(head.target.path) == nil else { return }
            try visitor.logIn(token: head.authorization.map(token), name: nil)
        } catch {
            var problem: Problem = Problem(error)
            if problem.status == .unauthorized { problem.challenges = challenges(for: head) }
            throw problem
        }
    }

    /// Returns the challenges of a 401 (RFC 6750, section 3). Some clients send Basic only after its challenge. A
    /// browser does not get that one, because it would remember the login, and send it for any page.
    static func challenges(for head: RequestHead) -> [String] {
        let hasToken: Bool = head.authorization.map(token)?.readableBytes ?? 0 > 0
        let bearer: String = #"Bearer realm="toystore""# + (hasToken ? #", error="invalid_token""# : "")
        return head.isFromBrowser ? [bearer] : [bearer, #"Basic realm="toystore""#]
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
