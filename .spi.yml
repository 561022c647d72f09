version: 1
builder:
  configs:
    - platform: linux
      documentation_targets:
        [Toystore, ClusterClient, AntiEntropy, AsyncNodeService, Backup, Causality, ClusterAdministration,
         ClusterSimulator, ConnectionAdmission, Coordinator, Gossip, Hashing, Histories, ModelChecker, NodeCore,
         NodeDashboard, NodeHTTPAPI, NodeMetrics, NodeRedisAPI, NodeRuntime, NodeSettings, PosixDisk, RPC, Reaping,
         Reconciliation, ReplicaHandoff, RequestTracing, Ring, StateMachines, Storage, Teardown, TraceExport,
         VirtualDisk, VirtualTime, WireFormat, GossipNetwork, AsyncCoordinator]
