import Causality
import Coordinator
import FoundationEssentials
import HTTPServing
import KeyQueries
import NIOHTTP1
import StateMachines

/// How a client wants the pages of a listing or of a feed.
struct PageStyle {
    var resolution: Resolution = .none
    /// How the request was understood, if the client may have meant something else.
    var note: String?
}

extension Reply {
    /// Creates the response for one page in the order of the keys: a JSON document, or a line of a stream.
    init(range answer: QueryAnswer, includesValues: Bool, as style: PageStyle, asLine: Bool = false) {
        guard case .range(let page) = answer else {
            self.init(Problem(answer))
            return
        }
        self.init(.ok)
        fields[.contentType] = asLine ? MediaType.lines : "application/json"
        fields[.vary] = "Accept"
        body.writeStaticString("{")
        if let changes = page.changes { body.writeString(#""changes":"\#(changes.text)","#) }
        body.writeStaticString(#""keys":"#)
        body.writeJSON(list: page.entries) {
            $0.writeJSON($1, at: includesValues ? page.time : nil, resolving: style.resolution)
        }
        body.writeStaticString(#","missing":"#)
        body.writeJSON(list: page.missing) { json, member in
            json.writeString(#"{"id":"\#(member.id)","name":"#)
            json.writeJSON(member.name)
            json.writeStaticString("}")
        }
        if let next = page.next { body.writeString(#","next":"\#(next.text)""#) }
        endDocument(note: style.note)
        if asLine { body.writeStaticString("\n") }
    }

    /// Creates the response for one page of a feed.
    init(changes answer: QueryAnswer, as style: PageStyle) {
        guard case .changes(let page) = answer else {
            self.init(Problem(answer))
            return
        }
        self.init(.ok)
        fields[.contentType] = "application/json"
        fields[.vary] = "Accept"
        body.writeStaticString(#"{"changes":"#)
        body.writeJSON(list: page.changes) { $0.writeJSON($1, at: page.time, resolving: style.resolution) }
        body.writeString(#","cursor":"\#(page.cursor.text)","more":\#(page.hasMore)"#)
        endDocument(note: style.note)
    }

    private mutating func endDocument(note: String?) {
        if let note {
            body.writeStaticString(#","note":"#)
            body.writeJSON(note)
        }
        body.writeStaticString("}")
    }
}

extension Problem {
    /// The response to a request that waits, or would wait, while the server stops.
    static let stopping: Problem = Problem(
        .serviceUnavailable, "unavailable", "the node is stopping: repeat the request at another node")

    /// Creates the problem for an answer that is not the one that its query has asked for.
    init(_ answer: QueryAnswer) {
        switch answer {
        case .failed(let failure):
            self.init(failure, isWrite: false)
        case .resync(let reason):
            self.init(
                .gone, "resync",
                "the feed cannot continue from this cursor (\(reason)): list the keys again with order=key, "
                    + "and continue from the listing's changes")
        case .range, .changes, .key:
            self.init(.internalServerError, "unexpected-answer", "the node has answered another kind of query")
        }
    }
}

extension ByteBuffer {
    /// Writes a key as an object of JSON. Given the cluster's time, it has the key's context and live values too.
    mutating func writeJSON(_ state: KeyState, at time: UInt64?, resolving resolution: Resolution) {
        if let text = String(validating: state.key.readableBytesView, as: UTF8.self) {
            writeStaticString(#"{"key":"#)
            writeJSON(text)
        } else {
            writeString(#"{"keyBase64":"\#(Data(state.key.readableBytesView).base64EncodedString())""#)
        }
        if let time {
            writeString(#","context":"\#(ContextToken(reading: state.object, key: state.key).text)","values":"#)
            writeJSON(resolution.values(of: state.object, at: time), at: time)
        }
        writeStaticString("}")
    }

    fileprivate mutating func writeJSON<Element>(list: [Element], _ write: (inout ByteBuffer, Element) -> Void) {
        writeStaticString("[")
        for (index, element) in list.enumerated() {
            if index > 0 { writeStaticString(",") }
            write(&self, element)
        }
        writeStaticString("]")
    }
}
