import Coordinator
import FoundationEssentials
import HTTPServing
import NIOHTTP1
import StateMachines

extension Reply {
    /// Creates the response of `/v1/keys` for one page: a JSON document, or a line of a stream.
    init(listing response: ListResponse, note: String?, asLine: Bool = false) {
        switch response {
        case .success(let page):
            self.init(.ok, json: KeyList(page, note: note), type: asLine ? MediaType.lines : "application/json")
            if asLine { body.writeStaticString("\n") }
        case .failure(let failure): self.init(Problem(failure, isWrite: false))
        }
        fields[.vary] = "Accept"
    }
}

/// The body of `/v1/keys`.
private struct KeyList: Encodable {
    /// A key in the form that a batch accepts.
    struct Key: Encodable {
        var key: String?
        /// Instead of `key`, if the key is not text.
        var keyBase64: String?
    }

    struct Member: Encodable {
        let id: String
        let name: String
    }

    let keys: [Key]
    /// A string, because readers of JSON round large numbers.
    let next: String?
    let missing: [Member]
    /// How the request was understood, if its sender may have meant something else.
    let note: String?

    init(_ page: KeyPage, note: String?) {
        self.note = note
        keys = page.keys.map { key in
            String(validating: key.readableBytesView, as: UTF8.self).map { Key(key: $0) }
                ?? Key(keyBase64: Data(key.readableBytesView).base64EncodedString())
        }
        next = page.next.map { "\($0)" }
        missing = page.missing.map { Member(id: $0.id.description, name: $0.name) }
    }
}
