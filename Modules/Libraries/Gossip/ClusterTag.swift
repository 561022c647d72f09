/// A four-byte tag of a cluster's name and ID. It begins every datagram, so that two clusters whose members can reach
/// each other do not merge.
///
/// It protects against a wrong seed or a reused address, not against an attacker.
public struct ClusterTag: Hashable, Sendable {
    /// The four bytes.
    public let rawValue: UInt32

    /// Creates the tag with these bytes.
    public init(rawValue: UInt32) {
        self.rawValue = rawValue
    }

    /// Creates the tag of a name and of a cluster ID, which distinguishes clusters with the same name: the
    /// 32-bit FNV-1a hash of the name's UTF-8 and, unless the ID is 0, of its bytes in little-endian order.
    public init(name: String, clusterID: UInt64 = 0) {
        let bytes = (0..<8).map { UInt8(truncatingIfNeeded: clusterID >> ($0 * 8)) }
        rawValue = (Array(name.utf8) + (clusterID == 0 ? [] : bytes)).reduce(0x811c_9dc5) {
            ($0 ^ UInt32($1)) &* 0x0100_0193
        }
    }
}
