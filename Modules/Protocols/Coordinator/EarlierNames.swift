public import Causality

extension GetCoordination {
    /// The earlier name of `result`.
    @available(*, deprecated, renamed: "result")
    public var answer: Object? { result }

    /// The earlier name of `hasReplied`.
    @available(*, deprecated, renamed: "hasReplied")
    public var isAnswered: Bool { hasReplied }

    /// The earlier name of `useFallbacks()`.
    @available(*, deprecated, renamed: "useFallbacks()")
    public mutating func losePatience() -> GetStep { useFallbacks() }

    /// The earlier name of `writtenBack(_:)`.
    @available(*, deprecated, renamed: "writtenBack(_:)")
    public mutating func repaired(_ position: Int) -> GetStep { writtenBack(position) }
}

extension PutCoordination {
    /// The earlier name of `hasReplied`.
    @available(*, deprecated, renamed: "hasReplied")
    public var isAnswered: Bool { hasReplied }

    /// The earlier name of `useFallbacks()`.
    @available(*, deprecated, renamed: "useFallbacks()")
    public mutating func losePatience() -> PutStep { useFallbacks() }
}
