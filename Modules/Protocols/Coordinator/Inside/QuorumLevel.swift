/// R or W as a user names it. ``QuorumSize`` is frozen, so `local` cannot be one of its cases.
package enum QuorumLevel: Hashable, Sendable {
    /// So many of all replicas.
    case size(QuorumSize)
    /// A majority of the key's owners in the zone of the node that has received the request.
    case local

    package init(_ size: QuorumSize, isLocal: Bool) {
        self = isLocal ? .local : .size(size)
    }

    /// The size among the replicas that count.
    package var size: QuorumSize {
        if case .size(let size) = self { size } else { .quorum }
    }
}

extension QuorumLevel: LosslessStringConvertible {
    package init?(_ description: String) {
        guard let level = description == "local" ? .local : QuorumSize(description).map(Self.size) else { return nil }
        self = level
    }

    package var description: String { self == .local ? "local" : size.description }
}

extension RequestOptions {
    /// R, if the request names it.
    package var readLevel: QuorumLevel? {
        get { readsLocally ? .local : read.map(QuorumLevel.size) }
        set { (read, readsLocally) = (newValue?.size, newValue == .local) }
    }

    /// W, if the request names it.
    package var writeLevel: QuorumLevel? {
        get { writesLocally ? .local : write.map(QuorumLevel.size) }
        set { (write, writesLocally) = (newValue?.size, newValue == .local) }
    }

    /// Applies a node's `--read local`. A request that names only PR means all owners by it, and so is not changed.
    package mutating func readLocallyByDefault() {
        if read == nil, primaryRead == nil { readsLocally = true }
    }

    /// Applies a node's `--write local`, unless the request names W, PW or DW.
    package mutating func writeLocallyByDefault() {
        if write == nil, primaryWrite == nil, durableWrite == nil { writesLocally = true }
    }
}
