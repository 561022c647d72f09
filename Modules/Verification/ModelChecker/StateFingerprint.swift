import Causality
import Coordinator
import NodeRequests
import SimulatedNode
import StateMachines
import Storage

/// Everything that a node's behavior in the model depends on, as bytes: nodes with equal fingerprints behave alike.
///
/// It is made by reflection over all stored properties of a node, its request shard and its object store. So a property
/// that is added to them counts without a change here, and two states are merged only if that is known to be right. The
/// properties that do not count are named below, each with its reason; ``unknownNames(in:)`` finds names that have
/// become stale.
struct StateFingerprint {
    /// The fingerprint.
    private(set) var bytes: [UInt8] = []
    /// Whether a commit would store something or answer somebody.
    private(set) var hasUncommitted = false
    private let connections: [Int]

    /// Properties of `SingleThreadedNode` that do not count, or are added in another way.
    private static let leftOutOfNode: Set<String> = [
        // The same for all nodes at all times.
        "configuration", "id", "wall", "now", "membershipFile",
        // Part of the store.
        "identity",
        // Handoff and gossip are not part of the model: none of their messages arrive, and they change neither a shard
        // nor an object after the start.
        "control", "controlEffects", "calls",
        // The model has no listings, feeds or groups.
        "queries", "groups",
        // Tasks within these nodes finish at once.
        "adoptions", "lastPublication", "generator",
        // The position of a record in the log does not count. Its value is added by `init`.
        "engine",
        // Empty between two events.
        "inbox", "turns", "batch", "shardOfBatch", "shardEffects",
        // Time passes only for requests, and no disk fails. What waits in it is added by ``addWaiting(_:_:)``.
        "storage",
    ]

    /// Properties of `RequestShard` that do not count.
    private static let leftOutOfShard: Set<String> = [
        "configuration",
        // There is one ring, and no gossip that says who can be reached.
        "view",
        // Names that are known only within the node; what they stand for is added by ``addWaiting(_:_:)``.
        "replica",
        // Only for handoff.
        "busyReporter",
    ]

    /// Properties of `ObjectStore` that do not count.
    private static let leftOutOfStore: Set<String> = [
        "configuration", "engine",
        // Only for handoff.
        "hints",
        // Only for feeds.
        "onAwaitedChange",
    ]

    /// Properties of the store's `Batch` that do not count.
    private static let leftOutOfBatch: Set<String> = [
        // Only the result of the batch counts, which ``addStore(_:)`` adds.
        "records", "byteCount", "lastOperations",
        // Only for handoff.
        "hints", "hintKeys", "marks",
    ]

    /// Returns the names above that are not names of a node's properties: those of properties that were removed or
    /// renamed, and that a new property could take by accident.
    static func unknownNames(in node: SingleThreadedNode) -> Set<String> {
        let parts = Mirror(reflecting: node).children
        var unknown = leftOutOfNode.subtracting(parts.compactMap(\.label))
        for part in parts {
            let parts = Mirror(reflecting: part.value).children
            switch part.label {
            case "store":
                unknown.formUnion(leftOutOfStore.subtracting(parts.compactMap(\.label)))
                let batch = parts.filter { $0.label == "batch" }.flatMap { Mirror(reflecting: $0.value).children }
                unknown.formUnion(leftOutOfBatch.subtracting(batch.compactMap(\.label)))
            case "shards":
                let names = parts.flatMap { Mirror(reflecting: $0.value).children.compactMap(\.label) }
                unknown.formUnion(leftOutOfShard.subtracting(names))
            default: break
            }
        }
        return unknown
    }

    /// Makes the fingerprint of a node; `connections` says how many connections from each host have broken.
    init(of node: SingleThreadedNode, connections: [Int]) throws(StorageFailure) {
        self.connections = connections
        var engine: (any StorageEngine)?
        var served: Any = ()
        for part in Mirror(reflecting: node).children {
            switch part.label {
            case "engine": engine = part.value as? any StorageEngine
            case "store": addStore(node.store)
            case "shards":
                for shard in Mirror(reflecting: part.value).children {
                    for part in Mirror(reflecting: shard.value).children {
                        if part.label == "replica" { served = part.value }
                        add(part, unlessIn: Self.leftOutOfShard)
                    }
                }
            default: add(part, unlessIn: Self.leftOutOfNode)
            }
        }
        if let record = try engine?.get(.objects, token: ModelHost.token, key: ModelState.key) {
            add(record.value)
        }
        addWaiting(node.uncommittedCalls, served)
    }

    private mutating func addStore(_ store: ObjectStore) {
        let pending = store.pendingValues
        hasUncommitted = !pending.isEmpty
        add(pending)
        for part in Mirror(reflecting: store).children {
            if part.label == "batch" {
                for part in Mirror(reflecting: part.value).children { add(part, unlessIn: Self.leftOutOfBatch) }
            } else {
                add(part, unlessIn: Self.leftOutOfStore)
            }
        }
    }

    private mutating func add(_ part: Mirror.Child, unlessIn leftOut: Set<String>) {
        guard !(part.label.map(leftOut.contains) ?? false) else { return }
        add(part.value)
    }

    /// Adds who waits for the next commit: clients whose writes the node coordinates, and peers, each with the number
    /// of its request.
    ///
    /// Responses to different peers travel apart, so only the order of those to one peer counts. A peer whose
    /// connection has broken no longer waits.
    private mutating func addWaiting(_ uncommitted: [CallID], _ served: Any) {
        guard let slots = Mirror(reflecting: served).descendant("served", "slots") else {
            preconditionFailure("a shard without work for others")
        }
        let works = Mirror(reflecting: slots).children.map { Mirror(reflecting: $0.value) }
        var waiting: [[UInt64]] = Array(repeating: [], count: ModelState.nodeCount + 1)
        for call in uncommitted where call.rawValue != CallID.ignored.rawValue {
            guard call.rawValue >> 29 & 7 == 3 else {
                waiting[ModelState.nodeCount].append(call.rawValue)
                continue
            }
            let work = works[Int(call.rawValue & 0x7f_ffff)]
            guard let generation = work.descendant("generation") as? UInt32 else {
                preconditionFailure("a slot without a generation")
            }
            guard generation == UInt32(call.rawValue >> 32) else { continue }
            guard let caller = work.descendant("element", "some", "caller") as? Caller else {
                preconditionFailure("work for nobody")
            }
            if let (peer, number) = name(caller) {
                waiting[peer].append(number)
            }
        }
        for numbers in waiting {
            hasUncommitted = hasUncommitted || !numbers.isEmpty
            add(UInt64(numbers.count))
            for number in numbers { add(number) }
        }
    }

    /// Returns the client or peer that gets a response, and the number of its request; `nil` if its connection has
    /// broken.
    private func name(_ caller: Caller) -> (Int, UInt64)? {
        switch caller {
        case .client(let client): return (ModelState.nodeCount, client)
        case .connection(let connection, let requestID):
            let (count, peer) = Int(connection).quotientAndRemainder(dividingBy: ModelState.nodeCount)
            return connections[peer] == count ? (peer, requestID) : nil
        }
    }
}

// MARK: - Bytes

extension StateFingerprint {
    private init(connections: [Int]) {
        self.connections = connections
    }

    private mutating func add(_ word: UInt64) {
        withUnsafeBytes(of: word) { bytes.append(contentsOf: $0) }
    }

    private mutating func add(_ buffer: ByteBuffer) {
        add(UInt64(buffer.readableBytes))
        bytes.append(contentsOf: buffer.readableBytesView)
    }

    /// Adds a value. Different values of one type give different bytes.
    private mutating func add(_ value: Any) {
        // The common types first: a mirror takes some microseconds.
        let type = type(of: value)
        if type == UInt64.self, let value = value as? UInt64 {
            add(value)
        } else if type == Int.self, let value = value as? Int {
            add(UInt64(bitPattern: Int64(value)))
        } else if type == UInt32.self, let value = value as? UInt32 {
            add(UInt64(value))
        } else if type == Int64.self, let value = value as? Int64 {
            add(UInt64(bitPattern: value))
        } else if type == Bool.self, let value = value as? Bool {
            bytes.append(value ? 1 : 0)
        } else if type == PositionSet.self, let value = value as? PositionSet {
            add(value.bits)
        } else if type == ByteBuffer.self, let value = value as? ByteBuffer {
            add(value)
        } else if type == Object.self, let value = value as? Object {
            var buffer = ByteBuffer()
            value.encode(into: &buffer)
            add(buffer)
        } else if type == Caller.self, let value = value as? Caller {
            let (index, number) = name(value) ?? (ModelState.nodeCount + 1, 0)
            add(UInt64(index))
            add(number)
        } else if type == IdentityFile.self, let value = value as? IdentityFile {
            add(value.identity as Any)
        } else if type == Void.self {
            preconditionFailure("a part of a node cannot be copied, so reflection does not show it")
        } else if type != ClusterView.self, type != ObjectReader.self {
            // There is only one view, and what a reader shows is added by `init`.
            addParts(of: value)
        }
    }

    private mutating func addParts(of value: Any) {
        let mirror = Mirror(reflecting: value)
        switch mirror.displayStyle {
        case .set, .dictionary:
            // Sorted, because the order of a set or dictionary differs between processes.
            let elements = mirror.children.map { child in
                var element = StateFingerprint(connections: connections)
                element.add(child.value)
                return element.bytes
            }
            add(UInt64(elements.count))
            for element in elements.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
                add(UInt64(element.count))
                bytes += element
            }
        case .enum:
            let name = mirror.children.first?.label ?? "\(value)"
            add(UInt64(name.utf8.count))
            bytes += Array(name.utf8)
            for child in mirror.children { add(child.value) }
        case nil:
            let text = "\(value)"
            add(UInt64(text.utf8.count))
            bytes += Array(text.utf8)
        case .collection, .optional:
            add(UInt64(mirror.children.count))
            for child in mirror.children { add(child.value) }
        default:
            for child in mirror.children { add(child.value) }
        }
    }
}
