/// `math.random` for one run of a script. Lua's own has one state for the whole process.
///
/// It is POSIX's `lrand48`, so that a seed gives the numbers that it gives in Redis.
struct ScriptRandom {
    /// `nil` until the script asks for a number or sets a seed.
    private var state: UInt64?

    mutating func seed(_ arguments: [LuaValue]) -> ScriptAPI.Answer {
        guard let seed = arguments.first?.integer else { return Self.bad(1, of: "randomseed", "number expected") }
        state = UInt64(UInt32(truncatingIfNeeded: seed)) << 16 | 0x330E
        return .returning(.null)
    }

    mutating func draw(_ arguments: [LuaValue]) -> ScriptAPI.Answer {
        let next = ((state ?? .random(in: 0..<1 << 48)) &* 0x5_DEEC_E66D &+ 0xB) % (1 << 48)
        state = next
        let fraction = Double((next >> 17) % UInt64(Int32.max)) / Double(Int32.max)
        guard arguments.count <= 2 else { return .raising(.text("wrong number of arguments")) }
        if let index = arguments.firstIndex(where: { $0.integer == nil }) {
            return Self.bad(index + 1, of: "random", "number expected")
        }
        let bounds = arguments.compactMap(\.integer).map(Double.init)
        guard let last = bounds.last else { return .returning(.number(fraction)) }
        let first = bounds.count == 2 ? bounds[0] : 1
        guard first <= last else { return Self.bad(bounds.count, of: "random", "interval is empty") }
        return .returning(.number((fraction * (last - first + 1)).rounded(.down) + first))
    }

    private static func bad(_ position: Int, of function: String, _ reason: String) -> ScriptAPI.Answer {
        .raising(.text("bad argument #\(position) to '\(function)' (\(reason))"))
    }
}
