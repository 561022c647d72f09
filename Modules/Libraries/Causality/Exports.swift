// The types in this module's signatures, so that its users need no further import.
@_exported public import struct StateMachines.ByteBuffer
@_exported public import enum StateMachines.DecodingFailure
@_exported public import struct StateMachines.Instant
@_exported public import struct StateMachines.NodeID
