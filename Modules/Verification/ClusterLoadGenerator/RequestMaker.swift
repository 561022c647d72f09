import Causality
import Coordinator
import StateMachines
import WireFormat

/// A source of requests. It reuses one put and one get, so that a request for a random key needs no allocation.
package struct RequestMaker {
    /// Which keys are used, and in which order.
    package enum Keys: Hashable, Sendable {
        /// Random ones of `count` keys, all equally likely.
        case random(count: Int)
        /// The keys `first`, `first + stride`, … below `end`, once each, and each with a value of its own.
        case each(first: Int, stride: Int, end: Int)
    }

    private let keys: Keys
    private let mix: OperationMix
    private let valueByteCount: Int
    private var generator: SeededGenerator
    private var nextOfEach: Int
    private var get: GetRequest
    private var put: PutRequest
    /// What is done to the key of ``put`` in its place, if the writes are atomic.
    private let operation: AtomicOperation?

    /// Whether the current request is a put.
    package private(set) var isPut = false
    /// Whether the current request has not been sent yet.
    private var isPending = false

    /// The size of a key in bytes: eight letters and eight digits.
    package static let keyByteCount = 16

    /// Creates a source of requests for `plan`. The numbers of the keys are below ``LoadPlan/keyLimit``.
    package init(_ plan: LoadPlan, keys: Keys, mix: OperationMix, generator: SeededGenerator) {
        self.keys = keys
        self.mix = mix
        self.generator = generator
        nextOfEach =
            switch keys {
            case .random: 0
            case .each(let first, _, _): first
            }
        valueByteCount = plan.valueByteCount
        let value = Self.value(ofByteCount: valueByteCount, using: &self.generator)
        get = GetRequest(key: Self.key(0), options: plan.options)
        put = PutRequest(key: Self.key(0), content: .value(value, contentType: ""), options: plan.options)
        operation =
            switch plan.write {
            case .put: nil
            case .increment: AtomicOperation(.increment(1))
            case .setIfAbsent: AtomicOperation(.set(value, contentType: "", .never), if: .absent)
            }
    }

    /// Advances to the next request. Returns `false` if there are no more.
    ///
    /// A request that was not marked as ``sent()`` stays the current one, so that none is skipped.
    package mutating func draw() -> Bool {
        guard !isPending else { return true }
        let number: Int
        switch keys {
        case .random(let count):
            number = Int(truncatingIfNeeded: generator.below(UInt64(count)))
        case .each(_, let stride, let end):
            guard nextOfEach < end else { return false }
            number = nextOfEach
            nextOfEach += stride
            // A transfer would compress equal values to almost nothing.
            put.content = .value(Self.value(ofByteCount: valueByteCount, using: &generator), contentType: "")
        }
        isPut = mix.gets == 0 || generator.below(UInt64(mix.puts + mix.gets)) < UInt64(mix.puts)
        if isPut {
            Self.write(number, into: &put.key)
        } else {
            Self.write(number, into: &get.key)
        }
        isPending = true
        return true
    }

    /// The number of the next key to send, if each is used once and any is left.
    var firstUnsentKey: Int? {
        guard case .each(_, let stride, let end) = keys else { return nil }
        let number = isPending ? nextOfEach - stride : nextOfEach
        return number < end ? number : nil
    }

    /// Writes the current request.
    package func encode(into buffer: inout ByteBuffer) {
        guard isPut else { return KeyRequest.get(get).encode(into: &buffer) }
        (operation.map { KeyRequest.atomic(AtomicCommand($0, on: put.key)) } ?? .put(put)).encode(into: &buffer)
    }

    /// Marks the current request as sent.
    package mutating func sent() {
        isPending = false
    }

    private static func value(ofByteCount byteCount: Int, using generator: inout SeededGenerator) -> ByteBuffer {
        var value = ByteBuffer()
        value.reserveCapacity(byteCount)
        while value.readableBytes < byteCount {
            value.writeInteger(generator.next())
        }
        return value.readSlice(length: byteCount) ?? value
    }

    private static func key(_ number: Int) -> ByteBuffer {
        var key = ByteBuffer(string: "toybench00000000")
        write(number, into: &key)
        return key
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
