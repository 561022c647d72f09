// The types in this module's signatures, so that its users need no further import.
@_exported public import struct StateMachines.ByteBuffer
@_exported public import class Storage.LocalStore
@_exported public import enum Storage.StorageFailure
