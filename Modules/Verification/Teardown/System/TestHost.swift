/// A place where one node of the system under test runs.
///
/// The host outlives the processes of its node: its directory survives a restart, unless a fault damages it.
public struct TestHost: Hashable, Sendable {
    /// The number of the host, from 0.
    public let index: Int
    /// The IP address of the node, at which all other nodes and the clients reach it. A fault may change it between two
    /// starts.
    public var address: String
    /// The first of ten ports that the node may use.
    public var port: Int
    /// The directory for the node's data. It exists, and is empty before the first start.
    public let directory: String
    /// The name of the member whose place the node takes. It is the host's own name if the disk of the former node was
    /// lost. `nil` if the node takes nobody's place.
    public var replacedMember: String?

    /// Creates a host.
    public init(index: Int, address: String, port: Int, directory: String) {
        self.index = index
        self.address = address
        self.port = port
        self.directory = directory
    }

    /// The name of the host in reports: `n1` for the first.
    public var name: String { Self.name(of: index) }

    /// Returns the name of the host with this number.
    static func name(of index: Int) -> String { "n\(index + 1)" }
}

/// The command that starts a node.
public struct NodeCommand: Equatable, Sendable {
    /// The path of the program.
    public var program: String
    /// Its arguments, without the program's name.
    public var arguments: [String]
    /// Variables to add to the environment.
    public var environment: [String: String]

    /// Creates a command.
    public init(program: String, arguments: [String], environment: [String: String] = [:]) {
        self.program = program
        self.arguments = arguments
        self.environment = environment
    }
}
