import Causality
import Coordinator
import Hashing
import StateMachines

/// What is known of a request's outcome.
package enum Outcome: Equatable, Sendable {
    /// There is no response yet.
    case pending
    /// It succeeded.
    case done
    /// It certainly had no effect.
    case notApplied
    /// It may have had an effect, or may still have one.
    case unknown
}

/// One request of a client, from its beginning to its response.
package struct Operation: Sendable {
    package enum Kind: Equatable, Sendable {
        case read
        /// The number of the write in its ``KeyHistory``.
        case write(Int)
    }

    package let kind: Kind
    /// The number of its key.
    package let key: Int
    package let client: Int
    /// The number of the node that it was sent to.
    package let node: Int
    /// See ``ClusterUnderTest/life(of:)``.
    package let life: UInt32
    package let options: RequestOptions
    /// Nanoseconds since the beginning of the run.
    package let began: Int64
    package var ended = Int64.max
    package var outcome = Outcome.pending
    /// For a read: the numbers of the writes that it showed.
    package var shown: [Int] = []
    /// For a read: whether clients could not agree on its value (`Object.isAmbiguous`).
    var isAmbiguous: Bool = false
    /// For a read: the strict writes that it must find, because enough replicas had acknowledged them before it began.
    var settled: CausalContext?
    /// For a strict read of a majority: the writes that it must not show (``KeyHistory/overwritten``).
    var overwritten: CausalContext?
    /// For a strict read of a majority: the values that earlier ones have seen replaced (``KeyHistory/seenReplaced``).
    var seenReplaced: WriteSet?
    /// For a strict read of a majority: what its client's session must find.
    var session: Session?
    package var failure: RequestFailure?
}

/// One write of a key, as its client knows it.
package struct Write: Sendable {
    /// The number of its ``Operation``.
    package let operation: Int
    package let client: Int
    /// `nil` for a delete.
    package let value: ByteBuffer?
    /// The writes that its client had seen, directly or through others: these are replaced.
    package let past: WriteSet
    /// Deletes that its client had seen before it was known who made them.
    let unnamed: CausalContext
    /// The context that it was sent with.
    var context = CausalContext()
    /// Whether it was sent without a context. Clients do not know all that it replaces.
    package let isBlind: Bool
    /// For a strict write to a majority without a context: such writes, with or without one, that had been acknowledged
    /// before it began.
    var replaces: CausalContext?
    /// For such a write: the writes that its client had found with strict reads of a majority.
    var follows: WriteSet = WriteSet()
    /// For a set: its elements.
    let elements: WriteSet
    package let began: Int64
    package var ended = Int64.max
    package var outcome = Outcome.pending
    /// The dot of its response, or else the first that a read has shown.
    package var dot: Dot?
    /// Whether it was written to a quorum of owners and holders, without fallbacks.
    package var isStrict = false
    /// The time to live of its value in milliseconds; 0 if it does not expire.
    package var timeToLive: UInt64 = 0
    /// The condition under which it was to be applied.
    package var precondition = Precondition.none
    /// When its value expires, in milliseconds since 1970; 0 until a read has shown it.
    package var expiry: UInt64 = 0
    /// Whether each node that may have written it had compared its clock with its peers' clocks.
    package var hasComparedClocks = true
    /// The owners and holders of its key when it was acknowledged, if its coordinator could be asked.
    package var replicas: [NodeID] = []
    /// How many nodes had it on disk when it was acknowledged.
    package var copies: Int
    /// For session clients: the session in which it was written, by session key.
    var session: [Session] = []

    /// Returns whether its client had read a write, so that this write must not lose to it. Without a context, that
    /// takes majorities, which a *loss* ends (``AnswerChecker/isRegular``).
    func isAfter(_ write: Int, isRegular: Bool) -> Bool {
        past.contains(write) || isRegular && outcome == .done && follows.contains(write)
    }

    /// Returns whether a context has its dot, or may have it because that is not known.
    func mayBe(in context: CausalContext) -> Bool { dot.map(context.contains) ?? true }
}

/// How clients use a key.
package enum KeyModel: String, Sendable {
    /// All clients write it, in all ways.
    case register
    /// Each write adds an element to those that its client has read.
    case set
    /// One client writes it, each time over its last write; all read it.
    case singleWriter = "single"
    /// Written now and then, and read only in the end: read repair cannot hide what is missing.
    case unread
    /// Read and written by session clients, strictly and with quorums.
    case strictSession
    /// The same, but fallbacks count.
    case sloppySession
    /// Written strictly and without a context whenever a node stops or starts.
    case swept
    /// Read and written by the racers (``RaceOptions``).
    case raced

    /// The models of the keys that all clients read.
    static let visited: [KeyModel] = [.register, .set, .singleWriter]
}

/// Everything that happened to one key.
package struct KeyHistory: Sendable {
    package let name: String
    package let key: ByteBuffer
    package let token: Token
    package let model: KeyModel
    package var writes: [Write] = []
    /// The write of each dot that was seen. Only for look-up: its order differs between processes.
    package internal(set) var writeOfDot: [Dot: Int] = [:]
    /// The dots of strict writes that at least one replica had acknowledged, then those of at least two, and so on.
    private var settled: [CausalContext] = []
    /// The writes that acknowledged writes without a context have to have replaced (``Write/replaces``).
    var overwritten = CausalContext()
    /// The writes that a strict read of a majority has known, and has not shown.
    var seenReplaced: WriteSet = WriteSet()
    /// The writes that the cluster was allowed to forget, such as those that a reaped tombstone knew. Every copy counts
    /// as knowing them.
    package private(set) var forgotten = CausalContext()
    /// Those of them that nothing had replaced.
    private(set) var forgottenSiblings = CausalContext()
    /// The most siblings that a read has shown.
    package internal(set) var mostSiblings = 0
    /// The numbers of its operations.
    package internal(set) var operations: [Int] = []

    package init(name: String, model: KeyModel, hash: KeyHash = .murmur3) {
        self.name = name
        key = ByteBuffer(string: name)
        token = Token(key: key, hash: hash)
        self.model = model
    }

    /// Notes that the cluster may forget an object.
    package mutating func forget(_ object: Object) {
        forgotten.merge(object.context)
        for sibling in object.siblings { forgottenSiblings.insert(sibling.dot) }
    }

    /// Adds the values to ``seenReplaced`` that the result of a read knows, and does not show.
    mutating func noteReplacedValues(in object: Object, shown: [Int]) {
        for number in writes.indices where !seenReplaced.contains(number) && !shown.contains(number) {
            if let dot = writes[number].dot, object.context.contains(dot) { seenReplaced.insert(number) }
        }
    }

    /// Returns the writes that a copy with this context counts as knowing.
    package func knowledge(_ context: CausalContext) -> CausalContext {
        var context = context
        if !forgotten.isEmpty { context.merge(forgotten) }
        return context
    }

    /// Returns how the value of a write begins.
    func text(of write: Int, by client: Int) -> String { "\(name)\(Self.infix)\(write) of client \(client)" }

    private static let infix = " write "

    /// Returns the write that wrote a value; `nil` if there is none.
    ///
    /// The value contains the number, so this does not compare it with all writes.
    package func write(of value: ByteBuffer) -> Int? {
        var number = 0
        for byte in value.readableBytesView.dropFirst(name.utf8.count + Self.infix.utf8.count) {
            guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte), number < writes.count else { break }
            number = 10 * number + Int(byte - UInt8(ascii: "0"))
        }
        return number < writes.count && writes[number].value == value ? number : nil
    }

    /// Returns the strict writes that any `read` of the replicas must know: those that more than `replicas - read`
    /// replicas had acknowledged.
    func settled(meeting read: Int, of replicas: Int) -> CausalContext {
        let fewer = replicas - read
        return settled.indices.contains(fewer) ? settled[fewer] : CausalContext()
    }

    /// Adds a strict write that `copies` replicas have acknowledged.
    mutating func settle(_ dot: Dot, at copies: Int) {
        while settled.count < copies {
            settled.append(CausalContext())
        }
        for index in 0..<copies {
            settled[index].insert(dot)
        }
    }
}

/// All requests and responses of a run.
package struct History: Sendable {
    package var keys: [KeyHistory] = []
    /// In the order in which they began.
    package internal(set) var operations: [Operation] = []
    /// The name of a node in stories.
    package var nameOfNode: @Sendable (Int) -> String = { "node \($0)" }

    /// Returns the write that wrote a value, as the index of its key and its number; `nil` if there is none. O(keys).
    package func write(of value: ByteBuffer) -> (key: Int, number: Int)? {
        // Through a buffer, because iterating over the array copies each key's history, which takes longer.
        keys.withUnsafeBufferPointer { keys in
            for index in keys.indices {
                if let number = keys[index].write(of: value) { return (index, number) }
            }
            return nil
        }
    }
}
