@_exported public import Coordinator

@_exported public import struct Causality.CausalContext
