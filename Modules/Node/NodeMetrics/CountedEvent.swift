import NodeControl

/// Something that a ``MetricsRecorder`` counts. The ``MetricCatalogue`` has the name and the meaning of each.
package enum CountedEvent: Int, CaseIterable, Sendable {
    // Requests and connections
    case hedgedRead, staleCopy, fallbackWrite, viewDisagreement, distinctSiblingsRead, duplicatedSiblingsRead
    case internalRequest
    case httpSuccess, httpRedirection, httpClientError, httpServerError
    case httpConnectionRejected, rpcConnectionRejected, peerConnectionLost, malformedMessage
    case redisConnection, redisConnectionRejected, redisError, redisMalformed, redisOutOfMemory, redisTimeout
    case redisRefusal
    case groupDone, groupNotApplied, groupUnknown, groupBatch
    case invocationCollision, failedVisit

    // Atomic operations
    case atomicDone, atomicConditionFailed, atomicNotApplied, atomicUnknown
    case atomicAttempt, atomicConflict

    // Membership and gossip
    case memberJoined, memberSuspected, memberUnreachable, memberAlive, memberLeft, suspicionRefuted, datagramsBlocked
    case gossipExchangeFailed, processPaused, memberEvicted, foreignExchange

    // Transfers, repair and reaping
    case hint, partitionAcquired, partitionRelinquished
    case comparisonsFailing, wrongDigest, revalidation, uncheckedPartition, rollback

    // Storage
    case operationRejected, byteWritten, byteCopied, byteFreed, checkpoint
    case syncFailed, checkpointFailed, compactionFailed, metadataNotWritten
    case damagedFile, partitionRestored
    case archivePoint, archiveBreak
}

extension CountedEvent {
    init(_ outcome: AtomicOutcome) {
        self =
            switch outcome {
            case .done: .atomicDone
            case .conditionFailed: .atomicConditionFailed
            case .notApplied: .atomicNotApplied
            case .unknown: .atomicUnknown
            }
    }
}
