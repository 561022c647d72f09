import Causality
import ClusterClient
import CommandSupport
import FoundationEssentials
import StateMachines

/// A line of an export, which is one JSON object. It has the fields of one of these kinds:
///
///     {"export":{"cluster":"toystore","clusterID":"5921…","clusterToken":"8312…","prefixBase64":"","version":1}}
///     {"key":"cart","values":[{"contentType":"text/plain","value":"bWlsaw==","writtenMilliseconds":1763800000123}]}
///     {"checkpoint":{"keys":1000,"next":"1844…"}}
///
/// The header is the first line. A checkpoint follows the keys of each page, and the last one has no `next`. So an
/// interrupted export can continue, and an import notices if lines are missing.
package struct ExportLine: Encodable {
    /// What is exported, and from where.
    struct Header: Codable, Equatable {
        static let currentVersion = 1

        var version = Header.currentVersion
        /// The name of the cluster.
        let cluster: String
        /// Its ID in decimal. The exports of release 0.3.0 lack it.
        var clusterID: String?
        /// The token of that name as a key. It identifies the hash function, on which cursors depend.
        let clusterToken: String
        let prefixBase64: Data
    }

    /// One sibling.
    package struct Value: Encodable {
        /// In Base64.
        package let value: Data
        package var contentType: String?
        /// Since 1970. Only for information: an import makes new writes.
        var writtenMilliseconds: UInt64?
        /// Since 1970; `nil` for never.
        package var expiresMilliseconds: UInt64?

        package init(
            value: Data, contentType: String? = nil, writtenMilliseconds: UInt64? = nil,
            expiresMilliseconds: UInt64? = nil
        ) {
            self.value = value
            self.contentType = contentType
            self.writtenMilliseconds = writtenMilliseconds
            self.expiresMilliseconds = expiresMilliseconds
        }
    }

    /// The end of a page.
    struct Checkpoint: Codable, Equatable {
        /// The number of keys from the beginning of the export.
        let keys: Int
        /// The cursor of the next page; `nil` at the end of the export.
        let next: String?
        /// The number of damaged keys that were left out so far; `nil` if there are none.
        var gaps: Int?
        /// The sites whose local writes the keys so far may lack; `nil` if there are none.
        var lackedSites: [String]?
    }

    /// The maximum length of a line: the largest object in Base64, with the fields of its siblings.
    static let byteLimit: Int = ObjectSize.limit * 3 / 2

    var export: Header?
    var key: String?
    /// Instead of `key`, if the key is not printable text.
    var keyBase64: Data?
    /// The newest first.
    var values: [Value]?
    /// Whether a delete, or a value that has expired, was written after the values, but concurrently. Readers of the
    /// last write then find no value. Absent if not.
    var hidden: Bool?
    var checkpoint: Checkpoint?

    /// The bytes of the key, if the line has one.
    var keyBytes: ByteBuffer? { key.map { ByteBuffer(string: $0) } ?? keyBase64.map { ByteBuffer(bytes: $0) } }
}

extension ExportLine {
    /// Creates the line of a key.
    init(_ key: Key, _ values: [StoredValue], isHidden: Bool = false) {
        self.init()
        self.key = key.printableText
        if self.key == nil { keyBase64 = Data(key.bytes.readableBytesView) }
        if isHidden { hidden = true }
        self.values = values.map {
            Value(
                value: Data($0.bytes.readableBytesView), contentType: $0.contentType.isEmpty ? nil : $0.contentType,
                writtenMilliseconds: $0.written.milliseconds, expiresMilliseconds: $0.expiry)
        }
    }
}
