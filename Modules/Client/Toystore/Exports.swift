// The types that a program needs to run a node and to send requests to it or to a cluster, so
// that one import is enough.
@_exported public import ClusterClient

@_exported public import struct NodeRuntime.ServerConfiguration
@_exported public import enum NodeRuntime.StartFailure
@_exported public import enum RequestTracing.TraceSampling
@_exported public import struct RequestTracing.TracingConfiguration
@_exported public import enum Storage.Durability
