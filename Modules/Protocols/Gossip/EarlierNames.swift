extension GossipConfiguration {
    /// The earlier name of `updateInterval`.
    @available(*, deprecated, renamed: "updateInterval")
    public var newsInterval: Duration? {
        get { updateInterval }
        set { updateInterval = newValue }
    }

    /// The earlier name of `updateFanout`.
    @available(*, deprecated, renamed: "updateFanout")
    public var newsFanout: Int {
        get { updateFanout }
        set { updateFanout = newValue }
    }
}

extension ClusterTag {
    /// The earlier name of `init(name:clusterID:)`.
    @available(*, deprecated, renamed: "init(name:clusterID:)")
    public init(name: String, birth: UInt64) { self.init(name: name, clusterID: birth) }
}
