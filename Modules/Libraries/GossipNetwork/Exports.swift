@_exported public import Gossip
