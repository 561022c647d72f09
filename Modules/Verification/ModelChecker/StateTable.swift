import Coordinator
import StateMachines
import Storage
import Synchronization
import VirtualDisk

/// Gives an index to every part of a ``ModelState`` that was ever found (host states, environments, frames, requests,
/// disks), and stores the result of each event in each host state.
///
/// A host is a deterministic function of its events, so a production node runs each event in each state once. The jobs
/// of an exploration share the table. The indexes depend on which job comes first; nothing else does.
final class StateTable: Sendable {
    /// What makes host states different.
    struct StateKey: Hashable {
        let host: Int
        let milliseconds: Int
        let cut: UInt8
        let fingerprint: [UInt8]
        /// Only if states with different pasts count as different.
        var past: HostPast?
    }

    /// How a host state was reached: what its node started from, the index of the state before, and the last event.
    struct HostPast: Hashable {
        let start: ModelHost.Start
        let before: Int?
        let event: HostEvent?
    }

    struct Contents {
        let distinguishesPasts: Bool
        var states: [HostState] = []
        var stateNumbers: [StateKey: Int] = [:]
        var starts: [ModelHost.Start: Int] = [:]
        var steps: [UInt64: HostStep] = [:]
        var environments: [Environment] = []
        var environmentNumbers: [Environment: Int] = [:]
        var networks: [NetworkState] = []
        var networkNumbers: [NetworkState: Int] = [:]
        var frames: [SentFrame] = []
        var frameNumbers: [SentFrame: Int] = [:]
        var requests: [ClientRequest] = []
        var responses: [KeyResponse] = []
        var disks: [VirtualFileSystem] = []
        var diskNumbers: [ByteBuffer: Int] = [:]

        mutating func number(of state: HostState, _ fingerprint: [UInt8]) -> Int {
            var key = StateKey(
                host: state.start.host, milliseconds: state.milliseconds, cut: state.cut, fingerprint: fingerprint)
            if distinguishesPasts {
                key.past = HostPast(start: state.start, before: state.before, event: state.event)
            }
            if let number = stateNumbers[key] { return number }
            precondition(states.count < ModelState.hostLimit, "more states of nodes than a state has names for")
            states.append(state)
            stateNumbers[key] = states.count - 1
            return states.count - 1
        }

        mutating func number(of network: NetworkState) -> Int {
            if let number = networkNumbers[network] { return number }
            networks.append(network)
            networkNumbers[network] = networks.count - 1
            return networks.count - 1
        }

        mutating func number(of frame: SentFrame) -> Int {
            if let number = frameNumbers[frame] { return number }
            frames.append(frame)
            frameNumbers[frame] = frames.count - 1
            return frames.count - 1
        }

        mutating func number(of environment: Environment) -> Int {
            if let number = environmentNumbers[environment] { return number }
            precondition(environments.count < ModelState.environmentLimit, "more histories than a state has names for")
            environments.append(environment)
            environmentNumbers[environment] = environments.count - 1
            return environments.count - 1
        }

        mutating func number(of request: ClientRequest) -> Int {
            if let number = requests.firstIndex(of: request) { return number }
            requests.append(request)
            return requests.count - 1
        }

        mutating func number(of response: KeyResponse) -> Int {
            if let number = responses.firstIndex(of: response) { return number }
            responses.append(response)
            return responses.count - 1
        }

        mutating func number(of disk: VirtualFileSystem, _ contents: ByteBuffer) -> Int {
            if let number = diskNumbers[contents] { return number }
            disks.append(disk)
            diskNumbers[contents] = disks.count - 1
            return disks.count - 1
        }
    }

    let contents: Mutex<Contents>

    /// Whether a node that has lost its objects still knows which epochs it has used.
    let remembersEpochs: Bool

    /// The indexes of the disks of new nodes.
    let emptyDisks: [Int]

    init(distinguishesPasts: Bool, remembersEpochs: Bool) throws(StorageFailure) {
        self.remembersEpochs = remembersEpochs
        contents = Mutex(Contents(distinguishesPasts: distinguishesPasts))
        var numbers: [Int] = []
        for host in 0..<ModelState.nodeCount {
            let disk = try ModelHost.emptyDisk(of: host)
            let bytes = try ModelHost.contents(of: disk)
            numbers.append(contents.withLock { $0.number(of: disk, bytes) })
        }
        emptyDisks = numbers
    }

    /// The number of host states, and of environments.
    var counts: (states: Int, environments: Int) {
        contents.withLock { ($0.states.count, $0.environments.count) }
    }
}
