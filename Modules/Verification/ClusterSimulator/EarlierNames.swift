extension RunOptions {
    /// The earlier name of `areFaultsFixed`.
    @available(*, deprecated, renamed: "areFaultsFixed")
    public var isEachFault: Bool {
        get { areFaultsFixed }
        set { areFaultsFixed = newValue }
    }
}

extension SwimReport {
    /// The earlier name of `deviations`.
    @available(*, deprecated, renamed: "deviations")
    public var flaws: [String] { deviations }
}

extension LifeguardReport {
    /// The earlier name of `deviations`.
    @available(*, deprecated, renamed: "deviations")
    public var flaws: [String] { deviations }
}
