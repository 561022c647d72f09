// The types of `NodeService` that the client shares.
@_exported public import ClusterAdministration
