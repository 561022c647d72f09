import DynamoProtocol
import Foundation
import IdealComponents
import StateMachines
import TableEngine
import Testing

/// Sends requests to tables in this process. Its JSON has single quotes, and none around names.
final class Client {
    static let keys = "KeySchema:[{AttributeName:'p',KeyType:'HASH'},{AttributeName:'c',KeyType:'RANGE'}]"

    let tables: IdealTables
    var origin = DynamoCall.Origin(caller: "", isRetry: false, region: "north", host: "node:1")

    /// Creates the table `books`, to which requests go unless they name another.
    init(hasIndexes: Bool = false) {
        var limits = TableLimits()
        limits.shardCount = 4
        tables = IdealTables(limits: limits)
        let indexes = """
            ,LocalSecondaryIndexes:[{IndexName:'local',Projection:{ProjectionType:'KEYS_ONLY'},
            KeySchema:[{AttributeName:'p',KeyType:'HASH'},{AttributeName:'g',KeyType:'RANGE'}]}],
            GlobalSecondaryIndexes:[\(Self.globalIndex)]
            """
        expect("CreateTable", Self.table(definesG: hasIndexes) + (hasIndexes ? indexes : ""), "…TableStatus:'ACTIVE'…")
    }

    static let globalIndex = """
        {IndexName:'global',KeySchema:[{AttributeName:'g',KeyType:'HASH'}],
        Projection:{ProjectionType:'INCLUDE',NonKeyAttributes:['v']}}
        """

    static func table(definesG: Bool = false) -> String {
        """
        BillingMode:'PAY_PER_REQUEST',\(keys),AttributeDefinitions:[{AttributeName:'p',AttributeType:'S'},
        {AttributeName:'c',AttributeType:'N'}\(definesG ? ",{AttributeName:'g',AttributeType:'S'}" : "")]
        """
    }

    private static func json(_ short: String) -> String {
        short.replacingOccurrences(of: "(^|[{,\n…])([:#]?\\w+):(?! )", with: "$1'$2':", options: .regularExpression)
            .replacingOccurrences(of: "'", with: "\"")
    }

    func call(_ operation: String, _ members: String) throws(DynamoReply) -> DynamoCall {
        let body = Self.json("{TableName:'books'\(members.isEmpty ? "" : ",")\(members)}")
        return try DynamoCall(operation: operation, body: ByteBuffer(string: body), from: origin)
    }

    /// Returns the reply. The engine's answer passes through `alter`.
    func send(_ operation: String, _ members: String, alter: (TableAnswer) -> TableAnswer = { $0 }) -> DynamoReply {
        do {
            let call = try call(operation, members)
            return call.reply(to: call.request.map { tables.perform($0).map(alter) }) { $0 != "hidden" }
        } catch {
            return error
        }
    }

    /// Expects a reply with some members, in which `…` stands for anything.
    func expect(
        _ operation: String, _ members: String, _ expected: String = "", error: String? = nil,
        at location: SourceLocation = #_sourceLocation, alter: (TableAnswer) -> TableAnswer = { $0 }
    ) {
        let reply = send(operation, members, alter: alter)
        let text = String(buffer: reply.body)
        let pattern = NSRegularExpression.escapedPattern(for: Self.json("{\(expected)}"))
        let matches = text.range(of: "^\(pattern.replacing("…", with: ".*"))$", options: .regularExpression) != nil
        let isJSON = (try? JSONSerialization.jsonObject(with: Data(text.utf8))) != nil
        let isExpected = matches && isJSON && reply.errorType == error
        #expect(isExpected, "\(text.prefix(1500)) is not \(expected)", sourceLocation: location)
    }

    /// Expects an error with some words for each request.
    func refuses(
        _ operation: String, _ cases: KeyValuePairs<String, String>, after start: String = "",
        as error: String = "Validation", at location: SourceLocation = #_sourceLocation
    ) {
        for (members, words) in cases {
            expect(operation, start + members, "…\(words)…", error: error + "Exception", at: location)
        }
    }
}

/// Returns an item of `books` in the partition `a`.
func book(_ number: Int, _ more: String = "") -> String {
    "{c:{N:'\(number)'},p:{S:'a'}\(more.isEmpty ? "" : ",")\(more)}"
}

func letters(_ count: Int) -> String { String(repeating: "x", count: count) }

/// Returns a function that makes some operations of a request fail.
func failing(_ places: Int..., with failure: TableFailure) -> (TableAnswer) -> TableAnswer {
    { answer in
        guard case .performed(let tables, var results) = answer else { return answer }
        for place in places { results[place] = .failure(failure) }
        return .performed(tables, results)
    }
}
