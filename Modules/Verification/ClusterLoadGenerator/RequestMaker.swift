import Causality
import Coordinator
import KeyQueries
import StateMachines

/// A request of a load, with what its response is judged by.
package struct LoadRequest: Sendable {
    package let operation: LoadOperation
    /// The number of its key.
    package let key: Int
    /// Its write, if it is one.
    var ticket: WriteLedger.Ticket?
    /// For a read of a key, ``WriteLedger/floor(of:)``.
    var floor: UInt32 = 0
    /// For a scan, the most keys, and how many of them had been written when it began.
    var range: (limit: Int, written: Int) = (0, 0)
    /// For the put of a read-modify-write, the context of its read.
    var context: CausalContext?

    /// Whether it changes its key.
    package var isPut: Bool { operation == .put || ticket != nil }
}

/// A source of requests. It reuses one key and one value, so that these need no allocation.
package struct RequestMaker {
    /// Which keys are used, and in which order.
    package enum Keys: Hashable, Sendable {
        /// Random ones of `count` keys, by the plan's skew.
        case random(count: Int)
        /// The keys `first`, `first + stride`, … below `end`, once each, and each with a value of its own.
        case each(first: Int, stride: Int, end: Int)
    }

    /// The size of a key in bytes: eight letters and eight digits.
    package static let keyByteCount: Int = 16
    private static let scanLimit: UInt64 = 100
    /// A prime above any number of keys. Its multiples spread the popular keys, so that their scans do not overlap.
    private static let scatter: Int = 2_654_435_761
    /// The number of ranks from which YCSB's `ScrambledZipfianGenerator` draws, whatever the number of keys is.
    private static let scrambledRankCount: Int = 10_000_000_000

    /// The request that ``draw()`` has chosen.
    package private(set) var current: LoadRequest = LoadRequest(operation: .get, key: 0)
    /// One more than the highest number of a key for which it has sent a write.
    private(set) var writtenKeyEnd: Int = 0
    private let keys: Keys
    private let mix: OperationMix
    private let options: RequestOptions
    private let ledger: WriteLedger
    private let deletes: Bool
    private var generator: SeededGenerator
    private var ranks: ZipfDistribution
    private let isScattered: Bool
    /// The number of keys onto which the ranks are hashed; `nil` if each key has one rank.
    private let scrambledKeyCount: Int?
    private let prefix: ByteBuffer
    private var nextOfEach: Int = 0
    private var key: ByteBuffer
    private var value: LoadValue
    /// What is done to the key of a put in its place, if the writes are atomic.
    private let operation: AtomicOperation?
    /// Whether the current request has not been sent yet.
    private var isPending: Bool = false

    /// Creates a source of requests for `plan`. The numbers of the keys are below ``LoadPlan/keyLimit``.
    ///
    /// - Parameter deletes: Whether its puts are deletes.
    package init(
        _ plan: LoadPlan, keys: Keys, mix: OperationMix, deletes: Bool = false, ledger: WriteLedger,
        generator: SeededGenerator
    ) {
        (self.keys, self.mix, self.deletes, self.ledger, options) = (keys, mix, deletes, ledger, plan.options)
        self.generator = generator
        var count: Int = 1
        switch keys {
        case .random(let given): count = given
        case .each(let first, _, _): nextOfEach = first
        }
        (key, prefix, isScattered) = (Self.key(0, prefix: plan.prefix), ByteBuffer(string: plan.prefix), plan.skew > 0)
        scrambledKeyCount = isScattered && mix.workload != nil && !mix.prefersLatest ? count : nil
        ranks = ZipfDistribution(count: scrambledKeyCount == nil ? count : Self.scrambledRankCount, skew: plan.skew)
        value = LoadValue(byteCount: plan.valueByteCount, using: &self.generator)
        operation =
            switch deletes ? .put : plan.write {
            case .put: nil
            case .increment: AtomicOperation(.increment(1))
            case .setIfAbsent: AtomicOperation(.set(value.bytes, contentType: "", .never), if: .absent)
            }
    }

    /// Advances to the next request. Returns `false` if there are no more.
    ///
    /// A request that was not marked as ``sent()`` stays the current one, so that none is skipped.
    package mutating func draw() -> Bool {
        guard !isPending else { return true }
        if case .each(_, let stride, let end) = keys {
            guard nextOfEach < end else { return false }
            current = LoadRequest(operation: .put, key: nextOfEach)
            nextOfEach += stride
            // A transfer would compress equal values to almost nothing.
            if !deletes { value = LoadValue(byteCount: value.bytes.readableBytes, using: &generator) }
        } else {
            let key: Int = drawKey()
            let kind: LoadOperation = mix.draw(using: &generator)
            current = LoadRequest(operation: kind, key: kind == .insert ? ledger.nextKey() : key)
        }
        switch current.operation {
        case .put, .insert:
            if operation == nil, !deletes { current.ticket = ledger.beginWrite(of: current.key) }
        case .get, .readModifyWrite:
            current.floor = ledger.floor(of: current.key)
        case .scan:
            let limit: Int = 1 + Int(generator.below(Self.scanLimit))
            current.range = (limit, min(limit, ledger.settledKeyCount - current.key))
        }
        isPending = true
        return true
    }

    private mutating func drawKey() -> Int {
        guard mix.prefersLatest else {
            let rank: Int = ranks.draw(using: &generator)
            if let scrambledKeyCount { return Int(Self.scrambled(rank) % UInt(scrambledKeyCount)) }
            return isScattered ? rank * Self.scatter % ranks.count : rank
        }
        ranks.count = ledger.settledKeyCount
        return ranks.count - 1 - ranks.draw(using: &generator)
    }

    /// Returns YCSB's hash of a rank: the magnitude of FNV-1a over its eight bytes, taken as a signed number.
    private static func scrambled(_ rank: Int) -> UInt {
        var hash: Int = Int(bitPattern: 0xCBF2_9CE4_8422_2325 as UInt)
        for byte in 0..<8 { hash = (hash ^ ((rank >> (8 * byte)) & 0xFF)) &* 1_099_511_628_211 }
        return hash.magnitude
    }

    /// Returns the put that follows the read of a read-modify-write.
    func write(after read: LoadRequest, seeing context: CausalContext) -> LoadRequest {
        LoadRequest(operation: read.operation, key: read.key, ticket: ledger.beginWrite(of: read.key), context: context)
    }

    /// The number of the next key to send, if each is used once and any is left.
    var firstUnsentKey: Int? {
        guard case .each(_, let stride, let end) = keys else { return nil }
        let number = isPending ? nextOfEach - stride : nextOfEach
        return number < end ? number : nil
    }

    /// Returns the key of a request.
    mutating func key(of request: LoadRequest) -> ByteBuffer {
        Self.write(request.key, into: &key)
        return key
    }

    /// Writes a request.
    package mutating func encode(_ request: LoadRequest, into buffer: inout ByteBuffer) {
        let key: ByteBuffer = key(of: request)
        if request.operation == .scan {
            let range: RangeRequest = RangeRequest(
                prefix: prefix, start: key, includesValues: true, limit: request.range.limit,
                options: options)
            return KeyQuery.range(range).encode(into: &buffer)
        }
        guard request.isPut else { return KeyRequest.get(GetRequest(key: key, options: options)).encode(into: &buffer) }
        if let operation { return KeyRequest.atomic(AtomicCommand(operation, on: key)).encode(into: &buffer) }
        if let ticket = request.ticket { value.stamp(ticket.stamp) }
        let put: PutRequest = PutRequest(
            key: key, content: deletes ? .tombstone : .value(value.bytes, contentType: ""),
            seeing: request.context.map { .seen($0) } ?? .everythingHere, options: options)
        KeyRequest.put(put).encode(into: &buffer)
    }

    /// Marks the current request as sent.
    package mutating func sent() {
        isPending = false
        if current.isPut || current.operation == .readModifyWrite {
            writtenKeyEnd = max(writtenKeyEnd, current.key + 1)
        }
    }

    /// Returns the key with a number.
    package static func key(_ number: Int, prefix: String) -> ByteBuffer {
        var key = ByteBuffer(string: prefix + "00000000")
        write(number, into: &key)
        return key
    }

    /// Returns the number of a key, or `nil` if it is not one of a load.
    static func number(of key: ByteBuffer) -> Int? {
        guard key.readableBytes == keyByteCount else { return nil }
        return key.getString(at: key.readerIndex + 8, length: 8).flatMap { UInt($0) }.map { Int($0) }
    }

    private static func write(_ number: Int, into key: inout ByteBuffer) {
        var digits: UInt64 = 0
        var rest = UInt64(number)
        for place in UInt64(0)..<8 {
            digits |= (UInt64(UInt8(ascii: "0")) + rest % 10) << (8 * place)
            rest /= 10
        }
        key.setInteger(digits, at: key.readerIndex + 8)
    }
}
