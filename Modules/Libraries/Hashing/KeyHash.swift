/// The hash function that maps keys to tokens. It is chosen when a cluster is created, and cannot be changed later.
@frozen
public enum KeyHash: String, CaseIterable, Hashable, Sendable {
    /// The first word of Murmur3, which is the default.
    case murmur3
    /// The first eight bytes of MD5, big-endian. Dynamo uses MD5 (section 4.3 of the paper). It takes longer.
    case md5
}
