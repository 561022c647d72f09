import NIOCore

// Redis Cluster runs an MSET or a transaction atomically, or refuses it. This port orders only the commands of one key,
// whatever their hash tags are, so it refuses more of them.

extension Refusal {
    static let transactionWithSeveralKeys: Refusal = Refusal(
        ofSeveralKeysIn: "MULTI", instead: "a pipeline without MULTI (in redis-py: transaction=False)")

    /// Creates the refusal of an `MSET`, or returns `nil` if that has only one key, or lacks a value.
    init?(ofMSET arguments: [ByteBuffer]) {
        guard !arguments.count.isMultiple(of: 2),
            stride(from: 3, to: arguments.count, by: 2).contains(where: { arguments[$0] != arguments[1] })
        else { return nil }
        self.init(ofSeveralKeysIn: "MSET", instead: "a SET for each key, in a pipeline without MULTI")
    }

    private init(ofSeveralKeysIn command: String, instead: String) {
        self.init(
            "\(command) with several keys",
            because: "this port is atomic only for one key, even with a hash tag. If that is enough, send \(instead), "
                + "or start the nodes with --redis-multi per-key. Otherwise use the atomic port (--redis-atomic-port)",
            code: .severalKeys)
    }
}
