// The types in this module's signatures, so that its users need no further import.
@_exported public import class ConnectionAdmission.ConnectionBudget
@_exported public import struct ConnectionAdmission.ListenFailure
@_exported public import struct StateMachines.ByteBuffer
@_exported public import enum StateMachines.DecodingFailure
@_exported public import struct StateMachines.Endpoint
@_exported public import struct StateMachines.NodeID
@_exported public import enum WireFormat.ConnectionRole
@_exported public import struct WireFormat.Frame
@_exported public import struct WireFormat.FrameFlags
@_exported public import struct WireFormat.FrameHeader
@_exported public import struct WireFormat.FrameKind
@_exported public import enum WireFormat.HandshakeRefusal
@_exported public import struct WireFormat.Hello
@_exported public import struct WireFormat.ProtocolFeatures
