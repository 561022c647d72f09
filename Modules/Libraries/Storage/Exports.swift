// The types in this module's signatures, so that its users need no further import.
@_exported public import struct Causality.CausalContext
@_exported public import struct Causality.Dot
@_exported public import enum Causality.Expiry
@_exported public import struct Causality.Object
@_exported public import enum Causality.Precondition
@_exported public import struct Causality.Sibling
@_exported public import struct Causality.SiblingLimits
@_exported public import enum Causality.WriteContext
@_exported public import enum Hashing.KeyHash
@_exported public import struct Ring.PartitionID
@_exported public import struct Ring.TokenSpace
@_exported public import struct StateMachines.ByteBuffer
@_exported public import enum StateMachines.DecodingFailure
@_exported public import struct StateMachines.Instant
@_exported public import struct StateMachines.NodeID
