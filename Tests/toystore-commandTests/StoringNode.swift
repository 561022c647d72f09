import Causality
import ClusterBackup
import ClusterMessages
import Coordinator
import FoundationEssentials
import KeyQueries
import NIOCore
import NIOPosix
import ProcessOutput
import RPC
import RPCFraming
import Ring
import StateMachines
import Synchronization

@testable import CommandSupport
@testable import toystore

/// A node that keeps objects in a dictionary, and runs the program against itself.
final class StoringNode: Sendable {
    /// The failure of one write, which may be applied nevertheless.
    typealias Fault = (failure: RequestFailure, isApplied: Bool)
    /// Returns the response to the last of all requests of a backup or a restore so far.
    typealias BackupAnswer = @Sendable ([BackupRequest.Operation]) -> BackupResponse

    private let objects = Mutex<[ByteBuffer: Object]>([:])
    private let asked = Mutex<[KeyRequest]>([])
    private let refusal = Mutex<RequestFailure?>(nil)
    private let listing = Mutex<(count: Int, keys: @Sendable (Int) -> [String])>((0, { _ in [] }))
    private let faults = Mutex<(count: Int, byNumber: [Int: Fault])>((0, [:]))
    private let backups = Mutex<(asked: [BackupRequest.Operation], answer: BackupAnswer)>(
        ([], { _ in StoringNode.cluster() }))
    private let queries = Mutex<(asked: [KeyQuery], answers: ArraySlice<QueryAnswer>)>(([], []))
    private let json: @Sendable (ClusterRequest) -> String
    let listener: Mutex<RPCListener?> = Mutex(nil)

    private init(json: @escaping @Sendable (ClusterRequest) -> String) {
        self.json = json
    }

    /// Returns the description of a cluster with an ID, at a time in milliseconds since 1970.
    static func cluster(id: UInt64 = 1, time: UInt64 = 1_000_000, membership: Membership = Membership())
        -> BackupResponse
    {
        .cluster(
            ClusterDescription(
                name: "toys", configuration: RingConfiguration(clusterID: id) ?? .standard, membership: membership,
                reporter: .zero, generation: .first, time: time))
    }

    /// Runs a test with a node. `json` is its answer to every request about the cluster.
    static func run(json: String = "{}", _ body: (StoringNode) async throws -> Void) async throws {
        try await run(answering: { _ in json }, body)
    }

    /// Runs a test with a node that answers requests about the cluster in this way.
    static func run(
        answering json: @escaping @Sendable (ClusterRequest) -> String, features: ProtocolFeatures = .extensions,
        _ body: (StoringNode) async throws -> Void
    ) async throws {
        let node = StoringNode(json: json)
        let hello = try Hello(role: .peer, nodeID: NodeID(high: 7, low: 7), clusterName: "toys", features: features)
        let acceptor = RPCAcceptor(hello: hello) { _ in Delegate(node) }
        let listener = try await RPCListener.bind(
            to: Endpoint(host: "127.0.0.1", port: 0), acceptor: acceptor,
            group: MultiThreadedEventLoopGroup.singleton)
        node.listener.withLock { $0 = listener }
        try await body(node)
        await listener.close()
    }

    var address: String { listener.withLock { $0?.endpoint.description ?? "" } }
    var endpoints: [Endpoint] { listener.withLock { $0.map { [$0.endpoint] } ?? [] } }
    var requests: [KeyRequest] { asked.withLock { $0 } }

    /// Makes every further request fail.
    func refuse(with failure: RequestFailure) {
        refusal.withLock { $0 = failure }
    }

    /// Makes the write with a number fail. The first one has the number 1.
    func fail(write number: Int, with fault: Fault) {
        faults.withLock { $0.byNumber[number] = fault }
    }

    var backupOperations: [BackupRequest.Operation] { backups.withLock { $0.asked } }

    func answerBackups(_ answer: @escaping BackupAnswer) {
        backups.withLock { $0.answer = answer }
    }

    private func serve(_ request: BackupRequest) -> BackupResponse {
        backups.withLock { backups in
            backups.asked.append(request.operation)
            return backups.answer(backups.asked)
        }
    }

    var keyQueries: [KeyQuery] { queries.withLock { $0.asked } }

    /// Gives these answers to the next ordered listings and feeds, and rejects further ones.
    func answerQueries(with answers: [QueryAnswer]) {
        queries.withLock { $0.answers = answers[...] }
    }

    private func serve(_ query: KeyQuery) -> QueryAnswer {
        queries.withLock { queries in
            queries.asked.append(query)
            return queries.answers.popFirst() ?? .failed(.invalid("the test has no further answer"))
        }
    }

    /// Answers each listing with one page. `keys` gets the number of the listing, from 1 on.
    func list(_ keys: @escaping @Sendable (Int) -> [String]) {
        listing.withLock { $0.keys = keys }
    }

    private func nextPage() -> KeyPage {
        listing.withLock { listing in
            listing.count += 1
            return KeyPage(keys: listing.keys(listing.count).map { ByteBuffer(string: $0) })
        }
    }

    /// Stores a value that no other writer has seen, written at the given time.
    func write(_ text: String, at key: String, seconds: UInt64, type: String = "") {
        objects.withLock { objects in
            _ = objects[ByteBuffer(string: key), default: Object()].write(
                .value(ByteBuffer(string: text), contentType: type),
                timestamp: HybridTimestamp(milliseconds: seconds * 1000), seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 9, low: seconds), epoch: 1))
        }
    }

    /// Stores a delete that has seen nothing, written at the given time.
    func deleteConcurrently(_ key: String, seconds: UInt64) {
        objects.withLock { objects in
            _ = objects[ByteBuffer(string: key), default: Object()].write(
                .tombstone, timestamp: HybridTimestamp(milliseconds: seconds * 1000), seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 9, low: seconds), epoch: 1))
        }
    }

    /// Runs the program against this node.
    func toystore(
        _ arguments: String..., input: ByteBuffer = ByteBuffer(), terminal: Bool = false, answers: [String]? = nil
    ) async -> Output {
        await toystoreProgram(
            arguments, input: input, terminal: terminal, answers: answers, environment: ["TOYSTORE_NODE": address])
    }

    private func serve(_ request: KeyRequest) -> KeyResponse {
        asked.withLock { $0.append(request) }
        if let failure = refusal.withLock({ $0 }) { return .failed(failure) }
        switch request {
        case .get(let get):
            return objects.withLock { $0[get.key].map { .found($0) } ?? .absent }
        case .put, .atomic:
            let fault = faults.withLock { faults in
                faults.count += 1
                return faults.byNumber[faults.count]
            }
            if let fault, !fault.isApplied { return .failed(fault.failure) }
            guard let put = Self.plainForm(of: request) else { return .absent }
            guard objects.withLock({ put.precondition.holds(for: $0[put.key] ?? Object(), at: 0) }) else {
                return .failed(.preconditionFailed)
            }
            let dot = objects.withLock { objects in
                objects[put.key, default: Object()].write(
                    put.content, expiry: put.expiry.time(from: 1_000_000),
                    timestamp: HybridTimestamp(milliseconds: 1_000_000),
                    seeing: put.seeing, as: ActorID(node: NodeID(high: 1, low: 1), epoch: 1))
            }
            return fault.map { .failed($0.failure) } ?? .written(dot: dot, object: nil)
        }
    }

    /// Returns a write that has the effect of a request at a single node.
    private static func plainForm(of request: KeyRequest) -> PutRequest? {
        if case .put(let put) = request { return put }
        guard case .atomic(let command) = request else { return nil }
        var put = PutRequest(key: command.key, content: .tombstone)
        switch command.operation.change {
        case .delete, .set(_, _, .at(milliseconds: 1)): break
        case .set(let bytes, let type, let expiry):
            (put.content, put.expiry) = (.value(bytes, contentType: type), expiry ?? .never)
        default: return nil
        }
        switch command.operation.condition {
        case .always: break
        case .absent: put.precondition = .absent
        case .present: put.precondition = .present
        case .unchanged(let context): put.precondition = .unchanged(since: context)
        default: return nil
        }
        return put
    }

    private final class Delegate: RPCConnectionDelegate {
        private let node: StoringNode

        init(_ node: StoringNode) {
            self.node = node
        }

        func connection(_ connection: RPCConnection, received frame: Frame) {
            var payload = frame.payload
            var answer = ByteBuffer()
            if frame.kind == .request, let request = try? KeyRequest(decoding: &payload) {
                node.serve(request).encode(into: &answer)
            } else if frame.kind == .backup, let request = try? BackupRequest(decoding: &payload) {
                node.serve(request).encode(into: &answer)
            } else if frame.kind == .keys, let query = try? KeyQuery(decoding: &payload) {
                node.serve(query).encode(into: &answer)
            } else if frame.kind == .table {
                // A status that the program does not retry.
                answer.writeInteger(UInt16(400))
                answer.writeString("{}")
            } else if let request = try? ClusterRequest(decoding: &payload) {
                if case .list = request {
                    Result<KeyPage, RequestFailure>.success(node.nextPage()).encode(into: &answer)
                } else {
                    answer.writeString(node.json(request))
                }
            }
            _ = connection.send(kind: frame.kind, flags: .reply, requestID: frame.requestID, payload: answer)
        }

        func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {}
    }
}

/// Runs a test with the path of a file that has these bytes.
func withFile(_ bytes: some Sequence<UInt8>, _ body: (String) async throws -> Void) async throws {
    let file = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
    try Data(bytes).write(to: file)
    defer { try? FileManager.default.removeItem(at: file) }
    try await body(file.path())
}

/// The result of a run of the program.
struct Output {
    let status: ExitStatus
    let bytes: ByteBuffer
    let complaint: String

    var text: String { String(buffer: bytes) }
}

/// Runs the program. The file `photo` has the bytes 0 to 255; there are no others. `answers` are the lines that a
/// person enters; `nil` if the standard input is not a terminal.
func toystoreProgram(
    _ arguments: [String], input: ByteBuffer = ByteBuffer(), terminal: Bool = false, answers: [String]? = nil,
    environment: [String: String] = [:],
    outputFailure: OutputFailure? = nil
) async -> Output {
    final class Streams: Sendable {
        let output = Mutex(ByteBuffer())
        let error = Mutex("")
        let answers = Mutex<[String]>([])
    }
    let streams = Streams()
    streams.answers.withLock { $0 = answers ?? [] }
    @Sendable func readAnswer() -> String? {
        streams.answers.withLock { $0.isEmpty ? nil : $0.removeFirst() }
    }
    let console = Console(
        environment: environment, isTerminal: terminal,
        readAll: { path, limit throws(Console.ReadFailure) in
            guard let path else {
                guard input.readableBytes <= limit else { throw .tooLong }
                return input
            }
            guard path == "photo" else { throw .system("No such file or directory") }
            return ByteBuffer(bytes: Array(UInt8.min...UInt8.max))
        },
        writeBytes: { bytes in
            streams.output.withLock { _ = $0.writeImmutableBuffer(bytes) }
            return outputFailure
        },
        complain: { text in streams.error.withLock { $0 += text } },
        errorWidth: { terminal ? 40 : nil },
        readAnswer: answers == nil ? nil : readAnswer)
    let status = await Program.run(arguments, on: console)
    return Output(
        status: status, bytes: streams.output.withLock { $0 }, complaint: streams.error.withLock { $0 })
}
