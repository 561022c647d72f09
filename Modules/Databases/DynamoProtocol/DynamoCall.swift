import JSONText
import StateMachines
import TableEngine
import TableItems

/// One request in DynamoDB's JSON: what it asks of the tables, and how their outcome is answered.
package struct DynamoCall: Sendable {
    package struct Origin: Sendable {
        /// The scope of tokens and invocation IDs. It is empty without logins.
        package var caller: String
        /// The ID that an SDK gives to all attempts of a call.
        package var invocation: String?
        /// Whether an earlier attempt with that ID may have been sent.
        package var isRetry: Bool
        /// Returns the region in ARNs. Few replies have one, so it is only parsed for those.
        package var region: @Sendable () -> String
        /// The answer to `DescribeEndpoints`.
        package var host: String
        /// Whether the port also has Toystore's own operations for restores.
        package var offersDrafts: Bool = false
        /// Returns what the members declare now. It is only asked about a table with encryption.
        package var disks: @Sendable () -> ClusterDisks = { .undeclared }
        /// Whether the caller has proved the cluster's secret, and so has no token with a name.
        package var hasSecret: Bool = false
        /// Returns whether the caller's grants allow writing a table.
        package var mayWrite: @Sendable (_ table: String) -> Bool = { _ in true }

        package init(
            caller: String, invocation: String? = nil, isRetry: Bool,
            region: @autoclosure @escaping @Sendable () -> String, host: String
        ) {
            (self.caller, self.invocation, self.isRetry) = (caller, invocation, isRetry)
            (self.region, self.host) = (region, host)
        }
    }

    /// The grants that a call needs for a table. Without either flag, either grant suffices.
    package struct Access: Hashable, Sendable {
        package let table: String
        package let reads: Bool
        package let writes: Bool

        package init(table: String, reads: Bool = false, writes: Bool = false) {
            (self.table, self.reads, self.writes) = (table, reads, writes)
        }
    }

    typealias Reader = @Sendable (Parameters, Origin) throws(TableError) -> Translation

    private static let readers: [String: Reader] = [
        "CreateTable": TableCalls.create, "DescribeTable": TableCalls.describe, "UpdateTable": TableCalls.update,
        "DeleteTable": TableCalls.delete, "ListTables": TableCalls.list,
        "TagResource": TagCalls.tag, "UntagResource": TagCalls.untag, "ListTagsOfResource": TagCalls.list,
        "UpdateTimeToLive": ExpiryCalls.update, "DescribeTimeToLive": ExpiryCalls.describe,
        "DescribeLimits": ServiceCalls.limits, "DescribeEndpoints": ServiceCalls.endpoints,
        "ListExports": AbsentFeatureCalls.listExports, "DescribeExport": AbsentFeatureCalls.describeExport,
        "ListImports": AbsentFeatureCalls.listImports, "DescribeImport": AbsentFeatureCalls.describeImport,
        "ListGlobalTables": AbsentFeatureCalls.listGlobalTables, "GetResourcePolicy": AbsentFeatureCalls.getPolicy,
        "DescribeGlobalTable": AbsentFeatureCalls.describeGlobalTable,
        "DescribeGlobalTableSettings": AbsentFeatureCalls.describeGlobalTable,
        "DescribeTableReplicaAutoScaling": AbsentFeatureCalls.describeReplicas,
        "DescribeKinesisStreamingDestination": AbsentFeatureCalls.describeKinesis,
        "ListContributorInsights": AbsentFeatureCalls.listInsights,
        "DescribeContributorInsights": AbsentFeatureCalls.describeInsights,
        "DescribeContinuousBackups": ContinuousBackupCalls.describe,
        "UpdateContinuousBackups": ContinuousBackupCalls.update,
        "CreateBackup": BackupCalls.create, "DescribeBackup": BackupCalls.describe, "ListBackups": BackupCalls.list,
        "DeleteBackup": BackupCalls.delete, "RestoreTableFromBackup": RestoreCalls.fromBackup,
        "RestoreTableToPointInTime": RestoreCalls.toPointInTime,
        "PutItem": ItemCalls.put, "GetItem": ItemCalls.get, "UpdateItem": ItemCalls.update,
        "DeleteItem": ItemCalls.delete, "BatchGetItem": BatchCalls.get, "BatchWriteItem": BatchCalls.write,
        "Query": PageCall.query, "Scan": PageCall.scan,
        "TransactGetItems": TransactionCalls.get, "TransactWriteItems": TransactionCalls.write,
        "ExecuteStatement": StatementCalls.execute, "BatchExecuteStatement": StatementBatch.execute,
        "ExecuteTransaction": StatementCalls.transact,
    ].merging(StreamCalls.readers) { $1 }

    /// The operations that are offered.
    package static let operations: [String] = readers.keys.sorted()
    /// Those of them that belong to DynamoDB Streams.
    package static let streamOperations: [String] = StreamCalls.readers.keys.sorted()
    package static let bodyByteLimit: Int = 16 << 20

    private var translation: Translation

    /// Reads a request for an operation such as `PutItem`, and checks all that does not depend on its tables.
    package init(operation: String, body: ByteBuffer, from origin: Origin) throws(DynamoReply) {
        guard let read = Self.readers[operation] ?? (origin.offersDrafts ? DraftCalls.readers[operation] : nil) else {
            throw Refusals.reply(to: operation)
        }
        guard body.readableBytes <= Self.bodyByteLimit else {
            throw DynamoReply(error: "ValidationException", "The request has more than 16 MB", status: 413)
        }
        do {
            let given: Parameters = try Parameter(body).members()
            translation = try read(given, origin)
            if case .edit(let table, _, let edit) = translation.request {
                translation.request = .edit(table, request: origin.names(of: operation, given)?[0], edit)
            }
            translation.backupCall?.request.name = origin.names(of: operation, given)?[0]
        } catch {
            throw DynamoReply(error)
        }
    }

    package var accesses: [Access] { translation.accesses }
    /// The number of items of a batch or a transaction; otherwise 1.
    package var itemCount: Int { translation.itemCount }
    /// What the tables have to do, unless the reply needs nothing of them.
    package var request: TableRequest? { translation.request.map { translation.needsSizes ? .measuring($0) : $0 } }
    /// What a node with an archive does in place of ``request``. Another node refuses the call if that is `nil`.
    package var backupCall: TableBackupCall? { translation.backupCall }

    /// Returns the reply, given the outcome of ``request``. `mayList` selects the tables that the caller may see.
    package func reply(to outcome: TableOutcome?, mayList: (String) -> Bool) -> DynamoReply {
        do {
            var answer: TableAnswer? = try outcome?.get()
            if case .names(let names) = answer { answer = .names(names.filter(mayList)) }
            if case .stream(.streams(let all)) = answer {
                answer = .stream(.streams(all.filter { mayList($0.name.table) }))
            }
            if case .stream(.sizes(let all)) = answer {
                answer = .stream(.sizes(all.filter { mayList($0.stream.name.table) }))
            }
            guard let write = translation.write else { return DynamoReply(json: []) }
            var json: JSONWriter = JSONWriter(escaping: .letters, capacity: 256)
            try json.object { try write(answer, &$0) }
            return DynamoReply(json: json.bytes)
        } catch TableFailure.notFound(let table) {
            return translation.absence(table)
        } catch let failure as TableFailure {
            return DynamoReply(failure)
        } catch let error as TableError {
            return DynamoReply(error)
        } catch {
            return error as? DynamoReply ?? DynamoReply(TableError(.damaged, "Stored data is damaged: \(error)"))
        }
    }
}
