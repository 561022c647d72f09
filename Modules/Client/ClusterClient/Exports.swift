@_exported public import ClusterMessages

@_exported public import struct Causality.CausalContext
@_exported public import struct Causality.ContextToken
// The types that requests and responses are made of, so that one import is enough.
@_exported public import enum Causality.Precondition
@_exported public import enum Causality.WriteContext
@_exported public import struct Coordinator.GetRequest
@_exported public import struct Coordinator.KeyPage
@_exported public import struct Coordinator.ListRequest
@_exported public import struct Coordinator.PutRequest
@_exported public import enum Coordinator.QuorumSize
@_exported public import enum Coordinator.RequestFailure
@_exported public import struct Coordinator.RequestOptions
@_exported public import struct KeyQueries.ChangeCursor
@_exported public import struct KeyQueries.ChangesRequest
@_exported public import struct KeyQueries.RangeCursor
@_exported public import struct KeyQueries.RangeRequest
@_exported public import struct StateMachines.ByteBuffer
@_exported public import struct StateMachines.Endpoint
