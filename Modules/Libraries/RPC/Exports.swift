// The types in this module's signatures, so that its users need no further import.
@_exported public import class ConnectionAdmission.ConnectionBudget
@_exported public import struct ConnectionAdmission.ListenFailure
@_exported public import enum RPCFraming.ConnectionRole
@_exported public import struct RPCFraming.Frame
@_exported public import struct RPCFraming.FrameFlags
@_exported public import struct RPCFraming.FrameHeader
@_exported public import struct RPCFraming.FrameKind
@_exported public import enum RPCFraming.HandshakeRefusal
@_exported public import struct RPCFraming.Hello
@_exported public import struct RPCFraming.ProtocolFeatures
@_exported public import struct StateMachines.ByteBuffer
@_exported public import enum StateMachines.DecodingFailure
@_exported public import struct StateMachines.Endpoint
@_exported public import struct StateMachines.NodeID
