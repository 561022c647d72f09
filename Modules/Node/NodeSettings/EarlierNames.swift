public import StateMachines

/// The earlier name of `Endpoint`.
@available(*, deprecated, renamed: "Endpoint")
public typealias SeedAddress = Endpoint
