@_exported public import RPCFraming
