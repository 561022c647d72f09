import DynamoProtocol
import Foundation
import IdealComponents
import StateMachines
import TableEngine
import Testing

/// A consumer of a stream of `books`. It knows only what replies have told it.
struct StreamReader {
    let client: Client
    let arn: String
    let shard: String

    /// Enables a stream.
    init(_ client: Client = Client(), view: String = "NEW_AND_OLD_IMAGES") throws {
        self.client = client
        arn = try client.send("UpdateTable", Self.enabling(view)).field("LatestStreamArn")
        shard = try client.send("DescribeStream", "StreamArn:'\(arn)'").field("ShardId")
    }

    static func enabling(_ view: String = "KEYS_ONLY") -> String {
        "StreamSpecification:{StreamEnabled:true,StreamViewType:'\(view)'}"
    }

    func disable() { client.expect("UpdateTable", "StreamSpecification:{StreamEnabled:false}", "…") }

    func put(_ numbers: Int...) {
        for number in numbers { client.expect("PutItem", "Item:\(book(number))") }
    }

    func wait(hours: Int) { client.tables.wait(.seconds(hours * 3600)) }

    func describe(_ more: String = "") -> DynamoReply { client.send("DescribeStream", "StreamArn:'\(arn)'\(more)") }

    /// Returns the parameters of `GetShardIterator`.
    func seeking(_ start: String = "'TRIM_HORIZON'") -> String {
        "StreamArn:'\(arn)',ShardId:'\(shard)',ShardIteratorType:\(start)"
    }

    /// Returns the parameter of `GetRecords`.
    func iterator(_ start: String = "'TRIM_HORIZON'") throws -> String {
        "ShardIterator:'\(try client.send("GetShardIterator", seeking(start)).field("ShardIterator"))'"
    }

    func read(_ start: String = "'TRIM_HORIZON'") throws -> DynamoReply { try page(iterator(start)) }

    func read(following last: DynamoReply) throws -> DynamoReply {
        try page("ShardIterator:'\(last.field("NextShardIterator"))'")
    }

    func page(_ members: String) throws -> DynamoReply {
        let reply = client.send("GetRecords", members)
        try #require(reply.status == 200, "\(String(buffer: reply.body))")
        return reply
    }
}

func atNumber(_ number: String) -> String { "'AT_SEQUENCE_NUMBER',SequenceNumber:'\(number)'" }
func afterNumber(_ number: String) -> String { "'AFTER_SEQUENCE_NUMBER',SequenceNumber:'\(number)'" }

extension DynamoReply {
    /// The sort keys of its records.
    var changedBooks: [Int] { fields(#"Keys":{"c":{"N"#).compactMap { Int($0) } }

    /// Returns the texts and numbers that have some name, at any depth.
    func fields(_ name: String) -> [String] {
        String(buffer: body).components(separatedBy: "\"\(name)\":").dropFirst().map { rest in
            String(rest.drop { $0 == "\"" }.prefix { !"\",}".contains($0) })
        }
    }

    func field(_ name: String) throws -> String { try #require(fields(name).first, "\(String(buffer: body))") }
}
