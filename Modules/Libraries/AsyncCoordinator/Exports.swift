@_exported public import Coordinator
