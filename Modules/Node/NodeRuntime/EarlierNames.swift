public import StateMachines

/// The earlier name of `Endpoint`.
@available(*, deprecated, renamed: "Endpoint")
public typealias RPCSeed = Endpoint

/// The earlier name of `Endpoint`.
@available(*, deprecated, renamed: "Endpoint")
public typealias RPCEndpointText = Endpoint
