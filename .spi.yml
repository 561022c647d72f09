version: 1
builder:
  configs:
    - platform: linux
      documentation_targets:
        [Toystore, ClusterClient, ClusterMessages, Hashing, Ring, Gossip, Storage, RPC, Coordinator, Causality,
         StateMachines, PosixDisk, VirtualDisk, Teardown, GossipNetwork, AsyncCoordinator]
