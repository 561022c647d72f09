// The types in this module's signatures, so that its users need no further import.
@_exported public import struct StateMachines.ByteBuffer
