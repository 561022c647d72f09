import ClusterClient
import Ring
import StateMachines

/// Calls DynamoDB's interface through the base port.
package struct TableClient: Sendable {
    /// An error of DynamoDB.
    package struct Refusal: Error, CustomStringConvertible {
        package let type: String
        package let description: String
        /// Whether the call needs data that no owner has.
        let isLoss: Bool
        var mayPass: Bool = false

        package var isAboutInput: Bool { type == "ValidationException" || type == "SerializationException" }
        var isAboutAbsence: Bool { type == "ResourceNotFoundException" }

        package var status: ExitStatus {
            type == "AccessDeniedException" ? .denied : isAboutAbsence ? .no : isAboutInput ? .usage : .cannotServe
        }
    }

    private let links: MemberLinks

    package init(_ links: MemberLinks) {
        self.links = links
    }

    /// Sends a call that is safe to repeat. Throws a ``Refusal`` if the node answers with an error.
    @discardableResult
    package func call(_ operation: String, _ members: [(String, JSONSlice?)]) async throws -> JSONSlice {
        let body: ByteBuffer = ByteBuffer(bytes: JSONSlice(members: members).bytes)
        func isFinal(_ result: Result<JSONSlice, Refusal>) -> Bool {
            if case .failure(let refusal) = result { !refusal.mayPass } else { true }
        }
        let result: Result<JSONSlice, Refusal> = try await links.bulk.attempt(to: "use tables", until: isFinal) {
            (client) async throws(ClientFailure) in
            let (status, json) = try await client.callTables(operation, body: body, timeout: links.timeout)
            let reply: JSONSlice = JSONSlice(bytes: Array(json.readableBytesView)[...])
            guard status != 200 else { return .success(reply) }
            let type: String = String(reply["__type"]?.string?.split(separator: "#").last ?? "")
            let isLoss: Bool = reply["DataIsLost"] != nil
            return .failure(
                Refusal(
                    type: type, description: (reply["message"] ?? reply["Message"])?.string ?? type, isLoss: isLoss,
                    mayPass: !isLoss && (status >= 500 || type == "ThrottlingException")))
        }
        return try result.get()
    }

    /// Returns the tables that the login may use.
    package func tables() async throws -> [RemoteTable] {
        var (names, last): ([JSONSlice], JSONSlice?) = ([], nil)
        repeat {
            let page: JSONSlice = try await call("ListTables", [("ExclusiveStartTableName", last)])
            names += page["TableNames"]?.elements ?? []
            last = page["LastEvaluatedTableName"]
        } while last != nil
        return names.compactMap(\.string).map { RemoteTable($0, through: links) }
    }
}

/// A name that a table of the cluster may have.
package struct RemoteTable: Sendable {
    package let name: String
    package let client: TableClient

    package init(_ name: String, through links: MemberLinks) {
        (self.name, client) = (name, TableClient(links))
    }

    @discardableResult
    package func call(_ operation: String, _ members: [(String, JSONSlice?)] = []) async throws -> JSONSlice {
        try await client.call(operation, [("TableName", JSONSlice(string: name))] + members)
    }

    /// Returns `Table` of `DescribeTable`, or `nil` if there is no such table.
    package func describe() async throws -> JSONSlice? {
        do { return try await call("DescribeTable")["Table"] } catch let refusal as TableClient.Refusal
            where refusal.isAboutAbsence
        {
            return nil
        }
    }

    /// Returns `nil` if there is no such table, or if it is being deleted.
    package func definition() async throws -> TableDefinition? {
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

    package func existingDefinition() async throws -> TableDefinition {
        if let definition = try await definition() { return definition }
        throw CommandFailure(
            .no, "there is no table \(name). toystore tables lists them, and aws dynamodb create-table creates one.")
    }
}
