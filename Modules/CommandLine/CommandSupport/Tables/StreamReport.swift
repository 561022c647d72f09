import ClusterBackup
import Ring

/// One stream of a table, and the space that it takes.
package struct StreamReport: Encodable {
    package let table: String
    /// The end of its ARN: when it was created, in UTC.
    package let label: String
    package let status: String
    package let view: String
    /// Each is absent if one of its groups has not answered.
    let records: UInt64?
    let bytes: UInt64?
    let outboxBytes: UInt64?

    private init(_ json: JSONSlice) {
        func number(_ name: String) -> UInt64? { json[name].flatMap { UInt64($0.description) } }
        table = json["TableName"]?.string ?? ""
        label = json["StreamLabel"]?.string ?? ""
        status = json["StreamStatus"]?.string ?? ""
        view = json["StreamViewType"]?.string ?? ""
        records = number("RecordCount")
        bytes = number("SizeBytes")
        outboxBytes = number("OutboxBytes")
    }

    /// Returns the streams of the tables that the login may use, in their order; none while a member is too old.
    package static func all(through links: MemberLinks) async throws -> [StreamReport] {
        try await TableClient(links).call("MeasureStreams", [])["Streams"]?.elements.map(StreamReport.init) ?? []
    }

    var isOpen: Bool { status == "ENABLING" || status == "ENABLED" }
}

extension [StreamReport] {
    /// The sums of their records, their bytes and their outboxes, for a table of text.
    package var sizeCells: [String] {
        func cell(_ part: (StreamReport) -> UInt64?, _ format: (UInt64) -> String) -> String {
            let known = compactMap(part)
            return isEmpty ? "-" : known.count < count ? "?" : format(known.reduce(0, &+))
        }
        return [
            cell(\.records) { Quantity.count($0) }, cell(\.bytes) { Quantity.bytes($0) },
            cell(\.outboxBytes) { Quantity.bytes($0) },
        ]
    }
}
