@_exported public import ToystoreHummingbird
