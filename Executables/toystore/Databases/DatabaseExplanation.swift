import ClusterBackup
import ClusterClient
import ClusterMessages
import CommandSupport
import RedisCommands
import StateMachines

/// Where a database of the atomic Redis port is, and whether it can be read, as text or as JSON.
struct DatabaseExplanation: Encodable {
    let database: Int
    /// The names of the members that store it, or are getting it.
    let replicas: [String]
    /// The one to which the node that was asked sends its commands. Absent if it reaches none.
    let runner: String?
    /// Absent if they cannot be counted.
    private(set) var keys: Int?
    /// The estimated size of one copy.
    private(set) var bytes: Int?
    /// The commands of about the last ten seconds. Absent if the status cannot be had.
    private(set) var usage: DataUsage?
    /// Whether `import --follow` keeps clients from writing. Absent if the runner does not tell.
    private(set) var followsRedis: Bool?
    /// Why not all of it can be read. Absent if it can.
    private(set) var problem: String?

    /// Asks the cluster, and has the runner read the whole database.
    init(of number: Int, through links: MemberLinks) async throws {
        let source: AtomicDatabase = links.database(number)
        var rest: ByteBuffer = try await source.send(CopyRequest(.locate, in: number)).bytes
        let first: NodeID = try rest.decodeNodeID("runner")
        var names: [String] = []
        while rest.readableBytes > 0 { names.append(links.cluster.name(of: try rest.decodeNodeID("replica"))) }
        (database, replicas, runner) = (number, names, first == .zero ? nil : links.cluster.name(of: first))
        if let json = try? await links.contact.statusJSON() {
            usage = try NodeJSON.decode(ClusterStatus.self, from: json).usage(ofDatabase: number)
            usage?.items = nil
            usage?.bytes = nil
        }
        do {
            let survey = try await source.survey()
            keys = survey.keyCount
            bytes = survey.surveyedByteCount
            followsRedis = survey.bytes.readableBytesView.first.map { $0 == 1 }
            try await source.read(.checkRows) { _ in true }
        } catch let failure as CommandFailure {
            problem = failure.message
        }
    }

    private var commands: String {
        guard let usage else { return "unknown" }
        let latency = usage.p99Microseconds.map { ", p99 \(Quantity.microseconds($0))" } ?? ""
        return "\(Quantity.rate(usage.requestsPerSecond))/s, \(Quantity.rate(usage.errorsPerSecond)) errors/s, "
            + "\(Quantity.rate(usage.failuresPerSecond)) failures/s\(latency)"
    }

    var text: String {
        """
        atomic database \(database)
        replicas  \(replicas.joined(separator: ", "))
        runner    \(runner ?? "none can be reached")
        keys      \(keys.map { "\($0)" } ?? "unknown")
        size      \(bytes.map { Quantity.bytes(UInt64(clamping: $0)) } ?? "unknown")
        commands  \(commands)
        pages     \(problem == nil ? "all" : "not all") can be read
        \(followsRedis == true ? "follows   a Redis: clients cannot write until toystore import --follow ends\n" : "")
        """
    }
}
