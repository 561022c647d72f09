// The types in this module's signatures, so that its users need no further import.
@_exported public import struct StateMachines.ByteBuffer
@_exported public import enum StateMachines.DecodingFailure
@_exported public import struct StateMachines.Effects
@_exported public import struct StateMachines.Endpoint
@_exported public import struct StateMachines.Instant
@_exported public import struct StateMachines.NodeID
@_exported public import protocol StateMachines.StateMachine
