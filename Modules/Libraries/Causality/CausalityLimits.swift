/// The limits for decoding objects and contexts.
///
/// They only bound memory. They are far above what ``SiblingLimits`` allows clients to create, because repair and
/// handoff of existing objects must always succeed (riak_kv#1156).
public struct CausalityLimits: Hashable, Sendable {
    /// The maximum size of a media type in bytes of UTF-8. Part of the format.
    public static let contentTypeBytes = 255

    /// The maximum number of actors in a context.
    public var actors: Int
    /// The maximum number of dots in the cloud of a context.
    public var cloud: Int
    /// The maximum number of siblings in an object.
    public var siblings: Int
    /// The maximum size of a value in bytes.
    public var valueBytes: Int

    /// Creates limits. The defaults are for objects from disks and peers.
    public init(
        actors: Int = 65_536, cloud: Int = 65_536, siblings: Int = 65_536, valueBytes: Int = 64 << 20
    ) {
        self.actors = actors
        self.cloud = cloud
        self.siblings = siblings
        self.valueBytes = valueBytes
    }

    /// The limits for contexts from clients: enough for all actors that a genuine object collects.
    public static let client = CausalityLimits(actors: 4_096, cloud: 4_096)
}
