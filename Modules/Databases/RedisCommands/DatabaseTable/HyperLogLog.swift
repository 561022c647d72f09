import StateMachines

/// An estimate of the number of different elements (Flajolet et al., 2007). It is a string with the format and the hash
/// of Redis, so that one can be copied from there.
struct HyperLogLog {
    static let commands: [DatabaseCommand] = [
        .write("pfadd", -2, add),
        .read("pfcount", -2, keys: (1, -1, 1)) { .integer(try Self(merging: $0.values(1...), in: $0).estimate) },
        .write("pfmerge", -2, keys: (1, -1, 1)) { call in
            try call.value().store(Self(merging: call.values(1...), in: call).encoded)
            return .ok
        },
    ]

    private static let indexBits: Int = 14
    private static let registerCount: Int = 1 << indexBits
    private static let headerBytes: Int = 16
    private static let denseBytes: Int = registerCount * 6 / 8
    private static let sparseByteLimit: Int = 3000

    private var registers: [UInt8] = Array(repeating: 0, count: registerCount)

    /// `PFADD key [element …]`
    private static func add(_ call: DatabaseCall) throws -> Reply {
        var (sketch, isChanged): (Self, Bool) = try (Self(merging: [call.value()], in: call), !call.value().exists)
        for element in call.arguments[2...] {
            let hash: UInt64 = murmur64A(element)
            let (index, rank): (Int, UInt8) = (
                Int(hash % UInt64(registerCount)),
                UInt8(min((hash >> indexBits).trailingZeroBitCount, 64 - indexBits) + 1)
            )
            if rank > sketch.registers[index] { (sketch.registers[index], isChanged) = (rank, true) }
        }
        if isChanged { try call.value().store(sketch.encoded) }
        return .flag(isChanged)
    }

    private init(merging values: [StoredValue], in call: DatabaseCall) throws {
        for value in values {
            guard let string = try value.string() else { continue }
            try call.database.access.spend(32)
            let bytes: [UInt8] = Array(string.readableBytesView)
            guard bytes.count >= Self.headerBytes, bytes.starts(with: "HYLL".utf8),
                bytes[4] == 1 || bytes[4] == 0 && bytes.count == Self.headerBytes + Self.denseBytes
            else { throw CommandError("Key is not a valid HyperLogLog string value.", code: "WRONGTYPE") }
            if bytes[4] == 0 {
                merge(dense: bytes[Self.headerBytes...] + [0])
            } else {
                try merge(sparse: bytes[Self.headerBytes...])
            }
        }
    }

    /// The improved estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches", algorithm 6.
    private var estimate: Int {
        var shares: [Double] = Array(repeating: 0, count: 64)
        for register in registers { shares[Int(register)] += 1 / Double(Self.registerCount) }
        guard shares[0] < 1 else { return 0 }
        let top: Int = 64 - Self.indexBits + 1
        var (power, root): (Double, Double) = (shares[0], 1 - shares[top])
        var (sigma, tau): (Double, Double) = (power, 1 - root)
        for step in 1...62 {
            (power, root) = (power * power, root.squareRoot())
            sigma += power * Double(1 << (step - 1))
            tau -= (1 - root) * (1 - root) / Double(1 << step)
        }
        let sum: Double = shares[1..<top].reversed().reduce(tau / 3) { ($0 + $1) / 2 } + sigma
        // The factor is 1 / (2 ln 2).
        return Int(exactly: (0.721_347_520_444_481_7 * Double(Self.registerCount) / sum).rounded()) ?? .max
    }

    // MARK: Formats. The dense one has 6 bits for each register. The sparse one has runs of equal registers:
    // 00 and 6 bits, or 01 and 14 bits, for the length of zeros; 1, 5 bits of a value and 2 of its length; all less 1.

    private var encoded: ByteBuffer {
        let sparse: [UInt8]? = sparse
        // The last bit of the header says that it does not have the estimate.
        let header: [UInt8] = Array("HYLL".utf8) + [sparse == nil ? 0 : 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x80]
        return ByteBuffer(bytes: header + (sparse ?? dense))
    }

    private var dense: [UInt8] {
        var bytes: [UInt8] = Array(repeating: 0, count: Self.denseBytes + 1)
        for index in registers.indices {
            let (byte, shift): (Int, Int) = (6 * index).quotientAndRemainder(dividingBy: 8)
            bytes[byte] |= registers[index] << shift
            bytes[byte + 1] |= registers[index] >> (8 - shift)
        }
        return bytes.dropLast()
    }

    private mutating func merge(dense bytes: [UInt8]) {
        for index in registers.indices {
            let (byte, shift): (Int, Int) = (6 * index).quotientAndRemainder(dividingBy: 8)
            registers[index] = max(registers[index], (bytes[byte] >> shift | bytes[byte + 1] << (8 - shift)) & 63)
        }
    }

    private var sparse: [UInt8]? {
        var (bytes, rest): ([UInt8], ArraySlice<UInt8>) = ([], registers[...])
        while let value = rest.first {
            guard value <= 32, Self.headerBytes + bytes.count < Self.sparseByteLimit else { return nil }
            let length: Int = rest.prefix(value == 0 ? .max : 4).prefix { $0 == value }.count
            let code: Int = value > 0 ? 0x80 | Int(value - 1) << 2 | (length - 1) : length - 1
            if length > 64 { bytes.append(UInt8(0x40 | code >> 8)) }
            bytes.append(UInt8(truncatingIfNeeded: code))
            rest = rest.dropFirst(length)
        }
        return bytes
    }

    private mutating func merge(sparse bytes: ArraySlice<UInt8>) throws {
        var (rest, end): (ArraySlice<UInt8>, Int) = (bytes, 0)
        while let code = rest.popFirst() {
            let start: Int = end
            end +=
                1
                + (code >= 0x80
                    ? Int(code & 3) : code >= 0x40 ? Int(code & 63) << 8 | Int(rest.popFirst() ?? 0) : Int(code))
            guard code >= 0x80, end <= Self.registerCount else { continue }
            for index in start..<end { registers[index] = max(registers[index], code >> 2 & 31 + 1) }
        }
        guard end == Self.registerCount else { throw CommandError("Corrupted HLL object detected", code: "INVALIDOBJ") }
    }

    /// Austin Appleby's MurmurHash64A, with the seed of the format.
    private static func murmur64A(_ element: ByteBuffer) -> UInt64 {
        let factor: UInt64 = 0xc6a4_a793_5bd1_e995
        func folded(_ word: UInt64) -> UInt64 { word ^ word >> 47 }
        var (rest, hash): (ByteBuffer, UInt64) = (element, 0xadc8_3b19 ^ UInt64(element.readableBytes) &* factor)
        while let word = rest.readInteger(endianness: .little, as: UInt64.self) {
            hash = (hash ^ folded(word &* factor) &* factor) &* factor
        }
        let tail: UInt64 = rest.readableBytesView.reversed().reduce(0) { $0 << 8 | UInt64($1) }
        if rest.readableBytes > 0 { hash = (hash ^ tail) &* factor }
        return folded(folded(hash) &* factor)
    }
}
