import AccessControl
import Causality
import ClusterArchive
import ClusterBackup
import ClusterClient
import ClusterMessages
import Coordinator
import DynamoProtocol
import GroupSnapshots
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import NodeRuntime
import RPC
import RPCFraming
import RedisCommands
import Ring
import RowGroups
import Standby
import StateMachines
import TableItems

@testable import Toystore

/// A request at one interface, and the operations that the gate has to see for it.
struct Visit: Sendable {
    let name: String
    let interface: RequestInterface
    /// In any order.
    let operations: [ClientOperation]
    /// Sends the request, and returns the answer or the failure as text.
    let run: @Sendable (ServedNode) async throws -> String
}

// The key "k" has a value before each visit.
extension Visit {
    private static let key = ByteBuffer(string: "k")
    private static let get = KeyRequest.get(GetRequest(key: key))
    private static let put = KeyRequest.put(PutRequest(key: key, content: .value(key, contentType: "")))
    private static let delete = KeyRequest.put(PutRequest(key: key, content: .tombstone))

    static let all = overHTTP + overRedis + overRPC + embedded + atomicDatabases + tables

    static func operation(_ kind: ClientOperation.Kind, of key: String = "k") -> ClientOperation {
        ClientOperation(kind, of: .key(ByteBuffer(string: key)))
    }

    /// A write that depends on the value.
    private static let change = ClientOperation(.put, of: .key(key), alsoReads: true)
    private static let listing = ClientOperation(.list, of: .prefix(key))
    private static let watch = ClientOperation(.watch, of: .prefix(key))

    private static let overHTTP: [Visit] = [
        http("GET /v1/kv/k", [operation(.get)]),
        http("PUT /v1/kv/k", body: "1", [operation(.put)]),
        http("DELETE /v1/kv/k", [operation(.delete)]),
        http("POST /v1/kv/k?increment=1", [change]),
        http("PUT /v1/kv/k?return=body", body: "1", [change]),
        http("PUT /v1/kv/k", fields: "If-None-Match: *\r\n", body: "1", [change]),
        http(
            "POST /v1/kv:batch",
            body: #"[{"op":"get","key":"a"},{"op":"put","key":"k","value":"AA=="},{"op":"delete","key":"b"}]"#,
            [operation(.get, of: "a"), operation(.put), operation(.delete, of: "b")]),
        http("GET /v1/keys?prefix=k", [listing]),
        http("GET /v1/keys?prefix=k&order=key", [listing]),
        http("GET /v1/changes?prefix=k", [watch]),
        http("GET /v1/kv/k?wait=1s", [watch, operation(.get)]),
        http("GET /v1/keys?prefix=k", fields: "Accept: application/x-ndjson\r\n", [listing]),
        http("GET /v1/databases", [.init(.status)]),
        http("GET /v1/databases/keys?prefix=k", [listing]),
        http("GET /v1/databases/keys?db=atomic-0&prefix=absent", [databaseRead]),
        http("GET /v1/databases/value?db=atomic-0&key=absent", [databaseRead]),
        http("GET /v1/databases/value?db=atomic-1&key=absent", [.init(.get, of: .atomicDatabase(1))]),
        http("GET /v1/cluster", [.init(.status)]),
        http("POST /v1/cluster/plan", body: #"{"changes":[]}"#, [.init(.plan)]),
        http("POST /v1/cluster/commit", body: #"{"plan":"?"}"#, [.init(.commit)]),
        http("POST /v1/cluster/cancel", body: #"{"leave":"nobody"}"#, [.init(.plan)]),
        http("GET /v1/ring", [.init(.ring)]),
        http("GET /v1/repair", [.init(.repairStatus)]),
        http("POST /v1/repair", [.init(.repairAction)]),
        http("GET /v1/locate/k", [operation(.locate)]),
        http("GET /v1/explain/k", [operation(.explain)]),
        http("GET /v1/quarantine", [.init(.quarantineListing, of: .all)]),
        http("POST /v1/quarantine/k?action=discard", [operation(.quarantineAction)]),
        http("GET /metrics", [.init(.metrics)]),
        http("GET /readyz", [.init(.readiness)]),
        http("HEAD /v1/events", [.init(.events)]),
        http("GET /healthz", []),
        http("GET /", []),
        http("GET /openapi.json", []),
    ]

    private static let overRedis: [Visit] = [
        redis("GET k", [operation(.get)]),
        redis("SET k 1", [operation(.put)]),
        redis("DEL k", Array(repeating: .init(.delete, of: .key(key), alsoReads: true), count: 2)),
        redis("INCR k", [change]),
        redis("GETSET k 1", [change]),
        redis("TOY.SIBLINGS k", [operation(.get)]),
        redis("CLIENT LIST", [.init(.connections)]),
        redis("MGET a k", [operation(.get, of: "a"), operation(.get)]),
        redis("SCAN 0 MATCH k*", [listing]),
        redis("KEYS k*", [listing]),
        redis("DBSIZE", [.init(.list, of: .databaseZero(prefix: ByteBuffer()))]),
        redis("INFO stats", [.init(.status)]),
        redis("CLUSTER SLOTS", [.init(.status)]),
        redis("PING", []),
        redis("PUBLISH k 1", [operation(.publish)]),
        redis("PUBSUB NUMSUB k", [operation(.subscribe)]),
        redis("SUBSCRIBE k", [operation(.subscribe)]),
    ]

    private static let overRPC: [Visit] = [
        rpc(get, operation(.get)),
        rpc(put, operation(.put)),
        rpc(delete, operation(.delete)),
        rpc(.list(ListRequest(prefix: key)), listing),
        rpc("range", .keys, [listing]) { KeyQuery.range(RangeRequest(prefix: key)).encode(into: &$0) },
        rpc("changes", .keys, [watch]) { KeyQuery.changes(ChangesRequest(prefix: key)).encode(into: &$0) },
        rpc(.cluster, .init(.status)),
        rpc(.ring, .init(.ring)),
        rpc(.routes(after: .zero), .init(.ring)),
        rpc(.locate(key: key), operation(.locate)),
        rpc(.explain(key: key), operation(.explain)),
        rpc(.explainToken(1), .init(.explain, of: .all)),
        rpc(.plan(ByteBuffer(string: #"{"changes":[]}"#)), .init(.plan)),
        rpc(.commit(ByteBuffer(string: #"{"plan":"?"}"#)), .init(.commit)),
        rpc(.stop, .init(.stop)),
        rpc(.repair(ByteBuffer(string: #"{"local":true}"#)), .init(.repairStatus)),
        rpc(.repair(ByteBuffer(string: #"{"local":true,"action":"resume"}"#)), .init(.repairAction)),
        rpc(.quarantine(ByteBuffer(string: #"{"from":0}"#)), .init(.quarantineListing, of: .all)),
        rpc(.quarantine(ByteBuffer(string: #"{"from":0,"action":"restore"}"#)), .init(.quarantineAction, of: .all)),
        backup(.describe, .init(.status)),
        backup(.snapshot(1, .release), .init(.backup, of: .all)),
        backup(.contexts([key]), .init(.restore, of: .all)),
        backup(.merge([], readUnder: nil), .init(.restore, of: .all)),
        backup(.quarantine([]), .init(.restore, of: .all)),
        apply(.readRecord, .init(.restore, of: .all)),
        apply(.follow(.listTables, pass: 1), .init(.restore, of: .all)),
        apply(.claim(archive: 1, nil), .init(.restore, of: .all)),
        apply(.promote, .init(.commit)),
        apply(.logbook(.orderBase), .init(.commit)),
        apply(.draft(.lookUp(table: "kept")), .init(accessing: [access(writes: true)])),
        snapshot(of: nil, .init(.backup, of: .all)),
        snapshot(of: "kept", .init(accessing: [access(reads: true)])),
        rpc("security", .security, [.init(.security)]) { SecurityCommand.report.encode(into: &$0) },
        rpc("statistics", .statistics, [.init(.status)]) { StatisticsRequest().encode(into: &$0) },
        rpc("statistics for a peer", .statistics, asPeer: true, []) { StatisticsRequest().encode(into: &$0) },
        rpc("status for a peer", .query, asPeer: true, []) { ClusterRequest.cluster.encode(into: &$0) },
        rpc("a client's put from a peer", .request, asPeer: true, [operation(.put)]) { put.encode(into: &$0) },
        rpc("a client's query from a peer", .query, asPeer: true, [.init(.stop)]) {
            ClusterRequest.stop.encode(into: &$0)
        },
    ]

    private static let databaseRead = ClientOperation(.get, of: .atomicDatabase(0))
    private static let databaseWrite = ClientOperation(.put, of: .atomicDatabase(0), alsoReads: true)

    private static let atomicDatabases: [Visit] = [
        atomic("GET k", databaseRead),
        atomic("RPUSH list 1", databaseWrite),
        atomic("BLPOP list 0.01", databaseWrite),
        atomic("KEYS *", databaseRead),
        atomic("MULTI\r\nINCR a\r\nINCR b\r\nEXEC", databaseWrite),
        atomic("SELECT 1\r\nGET k", .init(.get, of: .atomicDatabase(1))),
        atomic("PUBLISH k 1", .init(.publish, of: .atomicChannels(ByteBuffer(string: "k")))),
        atomic("SUBSCRIBE k", .init(.subscribe, of: .atomicChannels(ByteBuffer(string: "k")))),
        copy(.survey, databaseRead),
        copy(.install, databaseWrite),
        copy(.readRows, .init(.backup, of: .atomicDatabase(0))),
        copy(.writeRows, .init(.restore, of: .atomicDatabase(0))),
        salvage(.read),
        salvage(.write),
    ]

    private static let keyed = #""TableName":"kept","Key":{"id":{"S":"k"}}"#
    private static let arn = #""ResourceArn":"arn:aws:dynamodb:us-east-1:000000000000:table/kept""#
    private static let backupARN = #""BackupArn":"arn:aws:dynamodb:us-east-1:000000000000:table/kept/backup/1-2""#
    private static let streamARN: String =
        #""StreamArn":"arn:aws:dynamodb:us-east-1:000000000000:table/kept/stream/2027-01-01T00:00:00.000""#
    private static let tables: [Visit] = [
        table("ListTables", "", []),
        table("DescribeTable", #""TableName":"kept""#, [access()]),
        table("DeleteTable", #""TableName":"kept""#, [access(writes: true)]),
        table("TagResource", arn + #","Tags":[{"Key":"a","Value":"b"}]"#, [access(writes: true)]),
        table("DescribeContinuousBackups", #""TableName":"kept""#, [access()]),
        table(
            "UpdateContinuousBackups",
            #""TableName":"kept","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}"#,
            [access(writes: true)]),
        table("CreateBackup", #""TableName":"kept","BackupName":"old""#, [access(reads: true, writes: true)]),
        table("DescribeBackup", backupARN, [access(reads: true)]),
        table("DeleteBackup", backupARN, [access(reads: true, writes: true)]),
        table("ListBackups", "", []),
        table(
            "RestoreTableFromBackup", #"\#(backupARN),"TargetTableName":"other""#,
            [access(reads: true), access("other", writes: true)]),
        table(
            "RestoreTableToPointInTime", #""SourceTableName":"other","TargetTableName":"kept""#,
            [access("other", reads: true), access(writes: true)]),
        table("ListStreams", "", []),
        table("DescribeStream", streamARN, [access(reads: true)]),
        table("GetItem", keyed, [access(reads: true)]),
        table("Scan", #""TableName":"other""#, [access("other", reads: true)]),
        table("PutItem", #""TableName":"kept","Item":{"id":{"S":"k"}}"#, [access(writes: true)]),
        table("DeleteItem", keyed + #","ReturnValues":"ALL_OLD""#, [access(reads: true, writes: true)]),
        table("DeleteItem", keyed + #","ConditionExpression":"a < b""#, [access(reads: true, writes: true)]),
        table("UpdateItem", keyed + #","UpdateExpression":"SET a = b""#, [access(reads: true, writes: true)]),
        table(
            "TransactWriteItems",
            #""TransactItems":[{"Delete":{\#(keyed)}},{"Put":{"TableName":"other","Item":{"id":{"S":"k"}}}}]"#,
            [access(writes: true), access("other", writes: true)]),
    ].flatMap { $0 }

    private static func access(_ table: String = "kept", reads: Bool = false, writes: Bool = false) -> DynamoCall.Access
    {
        DynamoCall.Access(table: table, reads: reads, writes: writes)
    }

    /// Returns the visits of a call over HTTP and over RPC.
    private static func table(_ name: String, _ members: String, _ accesses: [DynamoCall.Access]) -> [Visit] {
        let operations = [ClientOperation(accesses.contains(where: \.writes) ? .put : .get, of: .tables(accesses))]
        let overRPC = Visit(name: name, interface: .rpc, operations: operations) { node in
            let frame = try await node.rpc(.table) {
                $0.writePrefixed(name)
                $0.writeString("{\(members)}")
            }
            return String(buffer: frame.payload)
        }
        return [
            http("POST /", fields: "X-Amz-Target: DynamoDB_20120810.\(name)\r\n", body: "{\(members)}", operations),
            overRPC,
        ]
    }

    private static func atomic(_ command: String, _ operation: ClientOperation) -> Visit {
        Visit(name: "atomic \(command)", interface: .redis, operations: [operation]) {
            try await $0.redis(command, isAtomic: true)
        }
    }

    private static func copy(_ action: CopyRequest.Action, _ operation: ClientOperation) -> Visit {
        rpc("\(action)", .group, [operation]) {
            $0.writeVarint(30_000)
            $0.writeImmutableBuffer(CopyRequest(action, in: 0, copy: 1).encoded)
        }
    }

    private static func salvage(_ action: SalvageRequest.Action) -> Visit {
        rpc("salvage \(action)", .group, [.init(.restore, of: .all)]) {
            $0.writeVarint(30_000)
            $0.writeImmutableBuffer(SalvageRequest(action, of: DatabaseStep.groups[0]).encoded)
        }
    }

    private static let embedded: [Visit] = [
        call("get", operation(.get)) { try await $0.get("k") },
        call("put", operation(.put)) { try await $0.put("1", for: "k") },
        call("delete", operation(.delete)) { try await $0.delete("k") },
        call("list", listing) { try await $0.perform(ListRequest(prefix: key)) },
        call("range", listing) { try await $0.perform(RangeRequest(prefix: key)) },
        call("changes", watch) { try await $0.perform(ChangesRequest(prefix: key)) },
        call("status", .init(.status)) { try await $0.status() },
        call("ring", .init(.ring)) { try await $0.ring() },
        call("locate", operation(.locate)) { try await $0.locate("k") },
        call("plan", .init(.plan)) { try await $0.plan([]) },
        call("commit", .init(.commit)) {
            try await $0.commit(ChangePlan(plan: "?", changes: [], failuresTolerated: 0))
        },
        call("service: put", operation(.put)) { try await $0.server.service.perform(put) },
        call("service: list", listing) { try await $0.server.service.list(ListRequest(prefix: key)) },
        call("service: readiness", .init(.readiness)) { try await $0.server.service.readiness() },
        call("service: plan", .init(.plan)) { try await $0.server.service.plan(PlanRequest(changes: [])) },
        call("service: commit", .init(.commit)) { try await $0.server.service.commit(CommitRequest(plan: "?")) },
        call("service: quarantine", .init(.quarantineListing, of: .all)) {
            try await $0.server.service.quarantine(QuarantineRequest())
        },
    ]

    private static func http(
        _ start: String, fields: String = "", body: String = "", _ operations: [ClientOperation]
    ) -> Visit {
        Visit(name: start, interface: .http, operations: operations) {
            try await $0.http(start, fields: fields, body: body)
        }
    }

    private static func redis(_ command: String, _ operations: [ClientOperation]) -> Visit {
        Visit(name: command, interface: .redis, operations: operations) { try await $0.redis(command) }
    }

    private static func rpc(
        _ name: String, _ kind: FrameKind, asPeer: Bool = false, _ operations: [ClientOperation],
        encode: @escaping @Sendable (inout ByteBuffer) -> Void
    ) -> Visit {
        Visit(name: name, interface: .rpc, operations: operations) { node in
            let frame = try await node.rpc(kind, asPeer: asPeer, encode)
            var payload = frame.payload
            return frame.flags.contains(.failure) ? "\(try RequestFailure(decoding: &payload))" : "answered"
        }
    }

    private static func rpc(_ request: KeyRequest, _ operation: ClientOperation) -> Visit {
        rpc("\(operation.kind)", .request, [operation]) { request.encode(into: &$0) }
    }

    private static func rpc(_ request: ClusterRequest, _ operation: ClientOperation) -> Visit {
        rpc("\(request)", .query, [operation]) { request.encode(into: &$0) }
    }

    private static func backup(_ request: BackupRequest.Operation, _ operation: ClientOperation) -> Visit {
        rpc("\(request)", .backup, [operation]) { BackupRequest(request, to: .zero).encode(into: &$0) }
    }

    private static func apply(_ request: ApplyRequest, _ operation: ClientOperation) -> Visit {
        rpc("apply \(request)", .apply, [operation]) { request.encode(into: &$0) }
    }

    private static func snapshot(of table: String?, _ operation: ClientOperation) -> Visit {
        let request = ReaderRequest(.release(claim: 1), of: table)
        return rpc("snapshot of \(table ?? "all")", .snapshot, [operation]) { request.encode(into: &$0) }
    }

    private static func call(
        _ name: String, _ operation: ClientOperation,
        _ body: @escaping @Sendable (ToystoreNode) async throws -> any Sendable
    ) -> Visit {
        Visit(name: name, interface: .embedded, operations: [operation]) { node in
            do {
                return "\(try await body(node.embedded))"
            } catch {
                return "\(error)"
            }
        }
    }
}
