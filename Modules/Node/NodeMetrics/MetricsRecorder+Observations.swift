import Gossip
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import Storage

// The switches list every case, so that the author of a new observation has to decide whether it is counted.
extension MetricsRecorder {
    /// Counts an observation of the state machines or of the store.
    package func record(_ observation: NodeObservation) {
        switch observation {
        case .shard(let observation): record(observation)
        case .control(let observation): record(observation)
        case .store(let observation): record(observation)
        case .unreadable: count(.malformedMessage)
        case .notWritten: count(.metadataNotWritten)
        }
    }

    /// Counts an observation of the HTTP server.
    package func record(_ observation: HTTPObservation) {
        switch observation {
        case .answered(status: ..<300): count(.httpSuccess)
        case .answered(status: ..<400): count(.httpRedirection)
        case .answered(status: ..<500): count(.httpClientError)
        case .answered: count(.httpServerError)
        case .refused: count(.httpConnectionRejected)
        case .listening, .opened, .closed: break
        }
    }

    /// Counts an observation of the Redis server.
    package func record(_ observation: RedisObservation) {
        switch observation {
        case .opened: count(.redisConnection)
        case .refused: count(.redisConnectionRejected)
        case .failed: count(.redisError)
        case .dropped(.malformed): count(.redisMalformed)
        case .dropped(.memory): count(.redisOutOfMemory)
        case .dropped(.timeout): count(.redisTimeout)
        }
    }

    private func record(_ observation: ShardObservation) {
        switch observation {
        case .repaired(let replicas), .wroteBack(let replicas): count(.staleCopy, times: replicas)
        case .hedged: count(.hedgedRead)
        case .fallbackUsed: count(.fallbackWrite)
        case .hinted: count(.hint)
        case .disagreed: count(.viewDisagreement)
        }
    }

    private func record(_ observation: ControlObservation) {
        switch observation {
        case .gossip(let observation, _): record(observation)
        case .repair(let observation, _): record(observation)
        case .evicted: count(.memberEvicted)
        case .acquired(let partitions): count(.partitionAcquired, times: partitions)
        case .relinquished(let partitions): count(.partitionRelinquished, times: partitions.count)
        case .restored(let partitions): count(.partitionRestored, times: partitions)
        case .foreignExchange: count(.foreignExchange)
        case .rolledBack: count(.rollback)
        case .waiting, .admitted, .up, .leaving, .stays, .left, .removed, .notEvicted, .conflict, .awaitsHolders,
            .ringChanged, .clockChanged, .nameShared, .notPersisted:
            break
        }
    }

    private func record(_ observation: GossipObservation) {
        switch observation {
        case .joined: count(.memberJoined)
        case .suspected: count(.memberSuspected)
        case .unreachable: count(.memberUnreachable)
        case .alive: count(.memberAlive)
        case .left: count(.memberLeft)
        case .refuted: count(.suspicionRefuted)
        case .datagramsBlocked: count(.datagramsBlocked)
        case .wokeLate: count(.processPaused)
        case .changed, .datagramsPass, .dropped, .full, .digestDiffers, .metNewerSelf, .wrongCluster, .healthChanged,
            .started, .departed:
            break
        }
    }

    private func record(_ observation: RepairObservation) {
        switch observation {
        case .notCompared: count(.comparisonsFailing)
        case .wrongDigest: count(.wrongDigest)
        case .reaping(.revalidating): count(.revalidation)
        case .reaping(.revalidated(_, let unchecked)): count(.uncheckedPartition, times: unchecked)
        // The state machines count these themselves.
        case .compared, .scrubbed, .reaping(.reaped): break
        case .paused: break
        }
    }

    private func record(_ observation: StoreObservation) {
        switch observation {
        case .committed(let bytes, let nanoseconds):
            count(.byteWritten, times: bytes)
            recordCommit(nanoseconds: nanoseconds)
        case .compacted(let progress):
            count(.byteCopied, times: progress.bytesCopied)
            count(.byteFreed, times: progress.bytesFreed)
        case .rejected(let operations): count(.operationRejected, times: operations)
        case .checkpointed: count(.checkpoint)
        case .notCheckpointed: count(.checkpointFailed)
        case .notCompacted: count(.compactionFailed)
        case .notSynced: count(.syncFailed)
        case .damaged(let files): count(.damagedFile, times: files.count)
        case .rejectsWrites, .acceptsWrites, .overloaded, .notClosed: break
        }
    }
}
