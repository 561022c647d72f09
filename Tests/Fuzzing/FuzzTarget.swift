import StateMachines

/// Parsers that are fuzzed together, and valid inputs to begin with.
struct FuzzTarget: Sendable {
    let seeds: [ByteBuffer]
    /// Parses an input. It traps if a parser does, or if the result violates a rule.
    let run: @Sendable (ByteBuffer) -> Void
}

extension FuzzTarget {
    /// Creates a target whose first byte selects the part that gets the other bytes.
    init(oneOf parts: [FuzzTarget]) {
        seeds = parts.enumerated().flatMap { index, part in part.seeds.map { $0.after(UInt8(index)) } }
        run = { input in
            var rest: ByteBuffer = input
            guard let index = rest.readInteger(as: UInt8.self) else { return }
            parts[Int(index) % parts.count].run(rest)
        }
    }

    /// Creates a target for a parser of text.
    init(texts: [String], run: @escaping @Sendable (String) -> Void) {
        self.init(seeds: texts.map { ByteBuffer(string: $0) }) { run($0.text) }
    }

    /// Creates a target that checks that each decoded value survives encoding and decoding.
    ///
    /// - Parameters:
    ///   - samples: The values whose encodings are the seeds.
    ///   - isUnique: Whether a value has only one encoding, so that encoding it must give the input.
    ///   - decode: The decoder.
    ///   - encode: The encoder.
    ///   - use: What the receiver of a value does with it.
    init<Value: Equatable & Sendable>(
        _ samples: [Value], isUnique: Bool, decode: @escaping @Sendable (inout ByteBuffer) throws -> Value,
        encode: @escaping @Sendable (Value, inout ByteBuffer) -> Void,
        use: @escaping @Sendable (Value) -> Void = { _ in }
    ) {
        self.init(seeds: samples.map { sample in encoded { encode(sample, &$0) } }) { input in
            var rest: ByteBuffer = input
            guard let value = try? decode(&rest) else { return }
            var again: ByteBuffer = encoded { encode(value, &$0) }
            let consumed: ByteBuffer? = input.getSlice(
                at: input.readerIndex, length: input.readableBytes - rest.readableBytes)
            require(!isUnique || again == consumed, "\(value) has two encodings")
            require((try? decode(&again)) == value, "\(value) does not survive encoding")
            use(value)
        }
    }
}

/// Traps unless the condition holds, so that libFuzzer saves the input. Unlike `precondition`, it prints its message in
/// an optimized build.
func require(_ condition: Bool, _ message: @autoclosure () -> String) {
    if !condition { fatalError(message()) }
}

/// Returns the result of a step that does not depend on the input, and traps if it fails: the harness is wrong.
func succeeding<Value>(_ step: String, _ body: () throws -> Value) -> Value {
    do { return try body() } catch { fatalError("\(step) has failed: \(error)") }
}

extension ByteBuffer {
    /// Copies bytes to the end of an allocation. A buffer rounds its capacity up, and AddressSanitizer would miss a
    /// read from the unused part.
    init(tightly bytes: some Collection<UInt8>) {
        self.init()
        reserveCapacity(bytes.count)
        moveWriterIndex(to: capacity - bytes.count)
        moveReaderIndex(to: writerIndex)
        writeBytes(bytes)
    }

    var text: String { String(decoding: readableBytesView, as: UTF8.self) }

    /// Returns the bytes with another one before them.
    func after(_ first: UInt8) -> ByteBuffer { ByteBuffer(bytes: [first] + readableBytesView) }

    /// Returns the bytes in pieces, as the reads of a socket would.
    func pieces(of byteCount: Int) -> [ByteBuffer] {
        stride(from: 0, to: readableBytes, by: byteCount).map {
            ByteBuffer(tightly: readableBytesView.dropFirst($0).prefix(byteCount))
        }
    }
}

extension MessageGenerator {
    /// Returns values from generators with different seeds.
    static func samples<Value>(_ count: UInt64 = 24, _ draw: (inout MessageGenerator) -> Value) -> [Value] {
        (0..<count).map { seed in
            var generator: MessageGenerator = MessageGenerator(seed: seed)
            return draw(&generator)
        }
    }
}
