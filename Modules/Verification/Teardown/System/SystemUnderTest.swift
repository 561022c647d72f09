import Coordinator

/// A distributed system that Teardown starts, disturbs and judges.
///
/// `ToystoreSystem` is the example to follow. A system with a smaller interface, such as a register without contexts,
/// supports fewer ``uses`` of keys, and is judged by fewer rules.
public protocol SystemUnderTest: Sendable {
    /// The name of the system in reports.
    var name: String { get }

    /// How many copies of each key the system keeps: 3 or more.
    var replicas: Int { get }

    /// What the clients can do with a key.
    var uses: Set<KeyUse> { get }

    /// The classes of faults that the system is meant to survive. A run has others only if they are named in
    /// ``RunOptions/faults``, and never ``FaultKind/leave`` and ``FaultKind/replaceDisk``, which a system must support.
    /// All others by default.
    var faults: Set<FaultKind> { get }

    /// The most memory that a node may use, in bytes. 1 GiB by default.
    var memoryLimit: Int { get }

    /// Whether the first nodes start at the same time, each with the addresses of all, because none is ready before it
    /// has found others. By default, each starts when the one before it is ready.
    var startsTogether: Bool { get }

    /// Returns the command that starts the node of a host. It must stay in the foreground. If the host has a
    /// ``TestHost/replacedMember``, a new node takes the place of that member. `hosts` has all hosts whose
    /// nodes have been started before, and this one, with their current addresses; or all first hosts, if they start
    /// together.
    func command(for host: TestHost, among hosts: [TestHost]) -> NodeCommand

    /// Returns whether a line of the node's standard output or error says that it is ready for requests. A restarted
    /// node must write it within a minute, whatever happens to the others.
    func isReady(_ line: String) -> Bool

    /// Makes a cluster of the first nodes, once all of them are ready. Does nothing by default, because most systems
    /// only need the addresses that ``command(for:among:)`` passes to them.
    func form(_ hosts: [TestHost]) async throws

    /// Returns a client that sends its requests to the node of this host, and to no other.
    func client(of host: TestHost) -> any SystemClient

    /// Has a member hand over its data and leave the cluster. Then its process must end by itself with exit code 0.
    ///
    /// Returns what the member still has to do, if that is known. This is called again and again until the process has
    /// ended, because any node may be killed meanwhile. Only for systems that support ``FaultKind/leave``.
    func requestDeparture(of host: TestHost, among hosts: [TestHost]) async -> String?

    /// Returns by what the other members know the node of a host, for ``TestHost/replacedMember``; `nil` if that cannot
    /// be found out now. The name of the host by default.
    func member(at host: TestHost, among hosts: [TestHost]) async -> String?

    /// Returns what the cluster still has to do after the faults have ended, such as "3 hints", or `nil` if its copies
    /// agree as far as it knows. The final reads wait for this.
    func unfinishedWork(of hosts: [TestHost]) async -> String?
}

extension SystemUnderTest {
    /// All classes but ``FaultKind/leave`` and ``FaultKind/replaceDisk``.
    public var faults: Set<FaultKind> { Set(FaultKind.allCases).subtracting([.leave, .replaceDisk]) }
    /// `false`.
    public var startsTogether: Bool { false }
    /// 1 GiB.
    public var memoryLimit: Int { 1 << 30 }
    /// Does nothing.
    public func form(_ hosts: [TestHost]) async throws {}
    /// Does nothing.
    public func requestDeparture(of host: TestHost, among hosts: [TestHost]) async -> String? { nil }
    /// The name of the host.
    public func member(at host: TestHost, among hosts: [TestHost]) async -> String? { host.name }
}

/// A connection to one node. Methods may be called concurrently.
public protocol SystemClient: Sendable {
    /// Sends a request at most once, and returns the response of the node; `nil` if the node has not answered. This
    /// breaks a rule, unless a fault disturbs the node.
    ///
    /// If the request was certainly not sent, return a failure with the outcome `notApplied`. If another node was asked
    /// and has not answered, return ``RequestFailure/timeout(required:available:missing:outcome:)`` with the outcome
    /// `unknown`.
    func respond(to request: SystemRequest) async -> SystemResponse?

    /// Closes the connection. Requests in flight have no response.
    func close() async
}

/// What clients do with a key.
public enum KeyUse: String, CaseIterable, Sendable {
    /// Any client writes and deletes it, with and without a context. Concurrent writes leave siblings.
    case register
    /// Clients add to what they have read.
    case set
    /// One client writes it, and all read it.
    case singleWriter
    /// Clients write it, and it is read only in the end.
    case unread
    /// Clients read and write it at another node each time, and check their session guarantees.
    case session
}
