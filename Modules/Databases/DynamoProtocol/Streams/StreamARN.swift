import Hashing
import StateMachines
import TableEngine
import TableItems

/// The name of a stream: the ARN of its table, and then something like `/stream/2015-05-19T22:48:56.601`.
package struct StreamARN: Equatable, Sendable {
    package let name: StreamName

    package init(_ name: StreamName) {
        self.name = name
    }

    /// Reads an ARN, whose region and account do not matter.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        let path = parts[parts.count - 1].split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 6, parts[0] == "arn", parts[2] == "dynamodb",
            path.count == 4, path[0] == "table", path[2] == "stream"
        else { return nil }
        self.init(table: String(path[1]), label: String(path[3]))
    }

    package init?(table: String, label: String) {
        guard let table = try? Parameter(ByteBuffer()).checked(table),
            let time = Timestamp.milliseconds(rfc3339: label + "Z")
        else { return nil }
        name = StreamName(table: table, label: time)
    }

    init(_ member: Parameter) throws(TableError) {
        let text = try member.text(37...1024)
        guard let arn = StreamARN(text) else {
            throw .validation("Invalid \(member.name): \(text) is not the ARN of a stream")
        }
        self = arn
    }

    package var label: String { String(Timestamp(milliseconds: name.label).rfc3339.dropLast()) }

    /// The ID of the stream's only shard. Flink and KCL read its second field as the time of its creation.
    package var shardID: String {
        let hash = Murmur3.hash128(ByteBuffer(string: name.table)).0 >> 32
        return "shardId-\(String(name.label, digits: 20))-\(String(hash, radix: 16, digits: 8))"
    }

    package func text(in region: String) -> String {
        "\(TableDescription.arn(of: name.table, in: region))/stream/\(label)"
    }
}

extension String {
    /// Writes a number with leading zeros.
    init(_ number: UInt64, radix: Int = 10, digits count: Int) {
        let digits = String(number, radix: radix)
        self = String(repeating: "0", count: Swift.max(count - digits.utf8.count, 0)) + digits
    }
}
