import ClusterClient
import Ring
import StateMachines

/// Calls DynamoDB's interface through the base port.
struct TableClient: Sendable {
    /// An error of DynamoDB.
    struct Refusal: Error, CustomStringConvertible {
        let type: String
        let description: String
        /// Whether the call needs data that no owner has.
        let isLoss: Bool

        var isAboutInput: Bool { type == "ValidationException" || type == "SerializationException" }
        var isAboutAbsence: Bool { type == "ResourceNotFoundException" }

        var status: ExitStatus {
            type == "AccessDeniedException" ? .denied : isAboutAbsence ? .no : isAboutInput ? .usage : .cannotServe
        }
    }

    /// They outlast a change of a shard's runner.
    static let pauses: [Duration] = BulkClient.pauses + [.seconds(4), .seconds(4)]

    private let links: MemberLinks

    init(_ links: MemberLinks) throws(CommandFailure) {
        try links.require(.tables, to: "use tables")
        self.links = links
    }

    /// Sends a call that is safe to repeat. Throws a ``Refusal`` if the node answers with an error.
    @discardableResult
    func call(_ operation: String, _ members: [(String, JSONSlice?)]) async throws -> JSONSlice {
        let body: ByteBuffer = ByteBuffer(bytes: JSONSlice(members: members).bytes)
        var pauses: ArraySlice<Duration> = Self.pauses[...]
        while true {
            let (status, json): (Int, ByteBuffer) = try await BulkClient(client: links.contact).attempt(
                to: "use tables"
            ) {
                (client) async throws(ClientFailure) in
                try await client.callTables(operation, body: body, timeout: links.timeout)
            }
            let reply: JSONSlice = JSONSlice(bytes: Array(json.readableBytesView)[...])
            guard status != 200 else { return reply }
            let type: String = String(reply["__type"]?.string?.split(separator: "#").last ?? "")
            let isLoss = reply["DataIsLost"] != nil
            guard status >= 500 || type == "ThrottlingException", !isLoss, let pause = pauses.popFirst() else {
                let message: String? = (reply["message"] ?? reply["Message"])?.string
                throw Refusal(type: type, description: message ?? type, isLoss: isLoss)
            }
            try await Task.sleep(for: pause)
        }
    }

    /// Returns the tables that the login may use.
    func tables() async throws -> [RemoteTable] {
        var (names, last): ([JSONSlice], JSONSlice?) = ([], nil)
        repeat {
            let page: JSONSlice = try await call("ListTables", [("ExclusiveStartTableName", last)])
            names += page["TableNames"]?.elements ?? []
            last = page["LastEvaluatedTableName"]
        } while last != nil
        return try names.compactMap(\.string).map { try RemoteTable($0, through: links) }
    }
}

/// A name that a table of the cluster may have.
struct RemoteTable: Sendable {
    let name: String
    let client: TableClient

    init(_ name: String, through links: MemberLinks) throws(CommandFailure) {
        (self.name, client) = (name, try TableClient(links))
    }

    @discardableResult
    func call(_ operation: String, _ members: [(String, JSONSlice?)] = []) async throws -> JSONSlice {
        try await client.call(operation, [("TableName", JSONSlice(string: name))] + members)
    }

    /// Returns `Table` of `DescribeTable`, or `nil` if there is no such table.
    func describe() async throws -> JSONSlice? {
        do { return try await call("DescribeTable")["Table"] } catch let refusal as TableClient.Refusal
            where refusal.isAboutAbsence
        {
            return nil
        }
    }

    /// Returns `nil` if there is no such table, or if it is being deleted.
    func definition() async throws -> TableDefinition? {
        guard let table = try await describe(), table["TableStatus"]?.string != "DELETING" else { return nil }
        do {
            let expiry: JSONSlice? = try await call("DescribeTimeToLive")["TimeToLiveDescription"]
            let tags: JSONSlice? = try await client.call("ListTagsOfResource", [("ResourceArn", table["TableArn"])])[
                "Tags"]
            return TableDefinition(
                JSONSlice(members: [("Table", table), ("TimeToLiveDescription", expiry), ("Tags", tags)]))
        } catch let refusal as TableClient.Refusal where refusal.isAboutAbsence {
            return nil
        }
    }

    func existingDefinition() async throws -> TableDefinition {
        if let definition = try await definition() { return definition }
        throw CommandFailure(
            .no, "there is no table \(name). toystore tables lists them, and aws dynamodb create-table creates one.")
    }
}
