import Causality
import ClusterClient
import CommandSupport
import FoundationEssentials
import ProcessOutput
import StateMachines

/// The result of a read, for people and for programs.
struct ValueReport: Encodable {
    /// One value; the names are those of the HTTP API's JSON.
    struct Value: Encodable {
        /// In Base64.
        let value: String
        let contentType: String
        /// In RFC 3339, with milliseconds.
        let written: String
        let expires: String?
    }

    let key: String?
    /// Instead of `key`, if the key is not text.
    let keyBase64: String?
    /// Empty if the key was never written.
    let context: String
    /// The newest first.
    let values: [Value]
    /// Whether the last write was a delete or has expired, although there are values. Absent if not.
    let hidden: Bool?
    /// In a line of `toystore watch`, the cursor from which it can be resumed.
    var cursor: String?
    private let quotedKey: String
    private let sizes: [Int]

    private enum CodingKeys: CodingKey {
        case key, keyBase64, context, values, hidden, cursor
    }

    /// Creates the report of a read, by default with all of its values.
    init(key: Key, _ read: ReadResult, values chosen: [StoredValue]? = nil) {
        let chosen: [StoredValue] = chosen ?? read.values
        hidden = !chosen.isEmpty && read.latest == nil ? true : nil
        self.key = key.text
        keyBase64 = key.base64
        quotedKey = key.quoted
        context = read.context.context.isEmpty ? "" : read.context.text
        values = chosen.map { value in
            Value(
                value: Data(value.bytes.readableBytesView).base64EncodedString(), contentType: value.contentType,
                written: Quantity.time(value.written.milliseconds), expires: value.expiry.map(Quantity.time))
        }
        sizes = chosen.map(\.bytes.readableBytes)
    }

    /// The siblings of a key for which one value was expected, and what to do about them.
    var listing: String {
        var table = Table(columns: [.right, .left, .right, .left])
        for (index, value) in values.enumerated() {
            table.add([
                "\(index + 1)", value.written, Quantity.count(UInt64(sizes[index])) + " bytes",
                value.contentType.isEmpty ? "-" : value.contentType,
            ])
        }
        return """
            \(quotedKey) has \(values.count) siblings, written concurrently:
            \(table.text(indent: 2))Choose one with --sibling NUMBER or --latest, or see them with --all. To merge them, put the \
            merged value with --context \(context)
            """
    }
}
