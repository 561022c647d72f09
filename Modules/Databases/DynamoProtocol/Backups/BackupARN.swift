import StateMachines
import TableItems

/// The name of a backup: the ARN of its table, and then something like `/backup/01489602797149-73d8d5bc`.
package struct BackupARN: Equatable, Sendable {
    package let table: String
    /// When the backup was made, in milliseconds since 1970.
    package let time: UInt64
    package let id: UInt64
    /// The text in a request, whose region and account do not matter.
    private var given: String?

    package init(table: String, time: UInt64, id: UInt64) {
        self.table = table
        self.time = time
        self.id = id
    }

    init(_ member: Parameter) throws(TableError) {
        let text = try member.text(37...1024)
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        let path = parts[parts.count - 1].split(separator: "/", omittingEmptySubsequences: false)
        let numbers = path[path.count - 1].split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 6, parts[0] == "arn", parts[2] == "dynamodb",
            path.count == 4, path[0] == "table", path[2] == "backup", let table = try? member.checked(String(path[1])),
            numbers.count == 2, let time = UInt64(numbers[0]), let id = UInt64(numbers[1], radix: 16)
        else { throw .validation("Invalid \(member.name): \(text) is not the ARN of a backup") }
        self.init(table: table, time: time, id: id)
        given = text
    }

    package var notFound: DynamoReply {
        DynamoReply(error: "BackupNotFoundException", "Backup not found: \(given ?? text(in: "us-east-1"))")
    }

    package static func == (left: Self, right: Self) -> Bool {
        left.table == right.table && left.time == right.time && left.id == right.id
    }

    func precedes(_ other: BackupARN) -> Bool { (time, id) < (other.time, other.id) }

    func text(in region: String) -> String {
        let name = "\(String(time, digits: 14))-\(String(id, radix: 16, digits: 8))"
        return "\(TableDescription.arn(of: table, in: region))/backup/\(name)"
    }
}

extension BackupARN: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(table: buffer.unpack(), time: buffer.unpack(), id: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(table, time, id) }
}
