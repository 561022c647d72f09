extension Exploration.Options {
    /// The earlier name of `fallbackTimeouts`.
    @available(*, deprecated, renamed: "fallbackTimeouts")
    public var patience: Int {
        get { fallbackTimeouts }
        set { fallbackTimeouts = newValue }
    }
}

extension Exploration.Result {
    /// The earlier name of `transitions`.
    @available(*, deprecated, renamed: "transitions")
    public var steps: Int {
        get { transitions }
        set { transitions = newValue }
    }

    /// The earlier name of `finalStates`.
    @available(*, deprecated, renamed: "finalStates")
    public var ends: Int {
        get { finalStates }
        set { finalStates = newValue }
    }

    /// The earlier name of `isTruncated`.
    @available(*, deprecated, renamed: "isTruncated")
    public var isCut: Bool {
        get { isTruncated }
        set { isTruncated = newValue }
    }

    /// The earlier name of `counterexample`.
    @available(*, deprecated, renamed: "counterexample")
    public var flaw: String? {
        get { counterexample }
        set { counterexample = newValue }
    }
}
