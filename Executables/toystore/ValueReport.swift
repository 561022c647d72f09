import Causality
import ClusterClient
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
                written: Self.time(value.written.milliseconds), expires: value.expiry.map(Self.time))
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

    /// Formats wall milliseconds since 1970 in RFC 3339.
    static func time(_ milliseconds: UInt64) -> String {
        // The limit is the end of the year 9999, the last that the format can express. The formatter truncates to
        // milliseconds, and a binary fraction may be just below one: half a millisecond more prevents that.
        let seconds = Double(min(milliseconds, 253_402_300_799_999)) / 1000 + 0.0005
        return Date(timeIntervalSince1970: seconds).formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true))
    }
}
