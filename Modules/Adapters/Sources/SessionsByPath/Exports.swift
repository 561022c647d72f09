@_exported public import ToystoreSessions
