import StateMachines

struct CompiledScript {
    let header: ScriptHeader
    let bytecode: ByteBuffer
}

/// Compiled scripts by their source. It forgets all when it is full: applications have few, and compiling is cheap.
struct ScriptCache {
    static let byteLimit = 1 << 20

    private var scripts: [ByteBuffer: CompiledScript] = [:]
    private(set) var byteCount = 0

    subscript(source: ByteBuffer) -> CompiledScript? { scripts[source] }

    mutating func insert(_ script: CompiledScript, for source: ByteBuffer) {
        let size = 256 + source.readableBytes + script.bytecode.readableBytes
        if byteCount + size > Self.byteLimit { self = ScriptCache() }
        // A slice would keep its whole request.
        scripts[source.withUnsafeReadableBytes { ByteBuffer(bytes: $0) }] = script
        byteCount += size
    }
}
