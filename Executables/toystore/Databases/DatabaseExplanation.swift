import Backup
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
    /// Whether `import --follow` keeps clients from writing. Absent if the runner does not tell.
    private(set) var followsRedis: Bool?
    /// Why not all of it can be read. Absent if it can.
    private(set) var problem: String?

    /// Asks the cluster, and has the runner read the whole database.
    init(of number: Int, through links: MemberLinks) async throws {
        let source: AtomicDatabase = try links.database(number)
        var rest: ByteBuffer = try await source.send(CopyRequest(.locate, in: number)).bytes
        let first: NodeID = try rest.decodeNodeID("runner")
        var names: [String] = []
        while rest.readableBytes > 0 { names.append(links.cluster.name(of: try rest.decodeNodeID("replica"))) }
        (database, replicas, runner) = (number, names, first == .zero ? nil : links.cluster.name(of: first))
        do {
            let survey = try await source.survey()
            keys = survey.keyCount
            followsRedis = survey.bytes.readableBytesView.first.map { $0 == 1 }
            try await source.read(.checkRows) { _ in true }
        } catch let failure as CommandFailure {
            problem = failure.message
        }
    }

    var text: String {
        """
        atomic database \(database)
        replicas  \(replicas.joined(separator: ", "))
        runner    \(runner ?? "none can be reached")
        keys      \(keys.map { "\($0)" } ?? "unknown")
        pages     \(problem == nil ? "all" : "not all") can be read
        \(followsRedis == true ? "follows   a Redis: clients cannot write until toystore import --follow ends\n" : "")
        """
    }
}
