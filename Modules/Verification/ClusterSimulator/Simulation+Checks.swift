import Causality
import Coordinator
import Hashing
import Histories
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The checks during and after a run.
extension Simulation {
    var rules: RulesInForce { RulesInForce(in: self) }

    func copies(of key: KeyHistory) -> CopyChecker { CopyChecker(of: key, in: world, disksLost: injector.disksLost) }

    /// Checks what must hold at every moment but is too expensive to check after each event.
    func checkRegularly() -> Violation? {
        let keyCount = workload.history.keys.count + (atomic?.workload.keys.count ?? 0)
        let checker = ClusterChecker(world: world, keyLimit: world.groups == nil ? keyCount : .max)
        return checker.checkBounds() ?? deaths.check(world)
            ?? (rules.allCopiesCount ? checker.checkIncarnations() : nil)
            ?? checkAnyCopies() ?? checkHints()
    }

    private func checkHints() -> Violation? {
        defer { world.evidence.hintEvents.removeAll(keepingCapacity: true) }
        return rules.allCopiesCount ? hints.check(world, ring: world.mergedRing, keys: workload.history.keys) : nil
    }

    /// Checks that the owners have the writes of the partitions that were just relinquished.
    func checkHandovers() -> Violation? {
        defer { world.evidence.handoverEvents.removeAll(keepingCapacity: true) }
        for event in world.evidence.handoverEvents where rules.allCopiesCount {
            if let violation = handovers.check(event, keys: workload.history.keys, in: world) { return violation }
        }
        return nil
    }

    /// Checks that every owner has each acknowledged write, before the final reads could repair it.
    func checkDelivery() -> Violation? {
        guard rules.allCopiesCount, let ring = world.mergedRing else { return nil }
        for key in workload.history.keys {
            if let violation = check(key, in: ring) {
                return violation
            }
        }
        guard rules.ownersAreTold else { return nil }
        for key in workload.history.keys {
            let checker = DeliveryChecker(of: key, in: world, ring)
            if let violation = checker.check() {
                return violation
            }
        }
        return nil
    }

    /// Checks that each register with one writer was linearizable. This is a rule if majorities read and write it,
    /// until a node forgets writes. Otherwise, violations are only counted.
    func checkLinearity() -> Violation? {
        let isRule: Bool = rules.usesMajorities
        if isRule { world.marks.count(.linearizableRun) }
        for key in workload.history.keys where key.model == .singleWriter {
            guard LinearityChecker.check(key, workload.history.operations, workload.options) != nil else { continue }
            world.marks.count(.notLinearizable)
            if isRule,
                let violation = LinearityChecker.check(
                    key, workload.history.operations, workload.options, until: losses.firstLapse)
            {
                return violation
            }
        }
        return nil
    }

    /// Checks all copies of a random key.
    func checkAnyCopies() -> Violation? {
        let index = Int(sampler.below(UInt64(workload.history.keys.count)))
        let key = workload.history.keys[index]
        return check(key, in: world.mergedRing) ?? reaping.checkCopies(of: index, key, in: world)
    }

    /// Checks the membership at every node, and the copies of keys whose partitions have moved. Called after a node has
    /// adopted another ring.
    func checkMovedPartitions() -> Violation? {
        guard let ring = world.mergedRing else { return nil }
        if let violation = ClusterChecker(world: world).checkMembership()
            ?? world.evidence.changes.check(
                world.hosts, hasLostDisk: injector.hasLostDisk)
        {
            return violation
        }
        let keys = workload.history.keys
        let before = fingerprints
        fingerprints = keys.map { ring.replicas(of: ring.partition(of: $0.token)).fingerprint }
        guard before.count == keys.count else { return nil }
        for index in keys.indices where fingerprints[index] != before[index] {
            if let violation = check(keys[index], last: 16, in: ring) {
                return violation
            }
        }
        return nil
    }

    /// Checks the copies of the last acknowledged writes of a key.
    private func check(_ key: KeyHistory, last count: Int = .max, in ring: HashRing?) -> Violation? {
        let copies = copies(of: key)
        if let violation = copies.checkShrunken() {
            return violation
        }
        for number in key.writes.indices.suffix(count) where key.writes[number].outcome == .done {
            if let violation = copies.check(number) ?? copies.checkHolders(of: number, in: ring)
                ?? (rules.newHoldersHaveAll ? copies.checkNewHolders(of: number, in: ring) : nil)
            {
                return violation
            }
        }
        return nil
    }

    /// Whether the last copy of a key is damaged. Then reads must fail until a client writes the key again.
    func isLost(_ key: ByteBuffer) -> Bool {
        guard injector.disksLost > 0 else { return false }
        var isDamaged = false
        for node in world.hosts.compactMap(\.node) {
            do throws(StorageFailure) {
                guard try node.reader.read(token: Token(key: key, hash: world.ring.hash).value, key: key) == nil else {
                    return false
                }
            } catch {
                guard error == .damaged else { return false }
                isDamaged = true
            }
        }
        return isDamaged
    }

    func membersAgree(_: Simulation) -> Bool { ClusterChecker(world: world).membersAgree }
    func isAliveInGossip(_: Simulation) -> Bool { ClusterChecker(world: world).isAliveInGossip }
    func isAtRest(_: Simulation) -> Bool { ClusterChecker(world: world).isAtRest }

    /// Checks that enough requests succeeded from 10 to 20 seconds after the faults ended.
    func checkGoodput() -> Violation? {
        let counted: [Operation] = workload.history.operations.filter { operation in
            switch operation.failure {
            // The client has to read the siblings first, so this is not a failure of the cluster.
            case .tooManySiblings, .preconditionFailed: false
            // A damaged replica must not answer until it is repaired. The audit repeats these reads afterwards.
            case .storage where injector.disksLost > 0 && operation.kind == .read && operation.options.read == .all:
                false
            default: (10 * FaultInjector.second..<Self.recoveryTime).contains(operation.began - faultsEnded)
            }
        }
        let failed: [Operation] = counted.filter { $0.outcome != .done }
        hasTooFewRequestsForGoodput = counted.count < 20
        guard !hasTooFewRequestsForGoodput, failed.count * 100 > counted.count * 5 else { return nil }
        var violation: Violation = Violation(
            .goodput,
            "\(counted.count - failed.count) of \(counted.count) requests succeeded from 10 to 20 seconds after the "
                + "faults ended")
        violation.story =
            ["the faults ended at \(Instant(nanoseconds: faultsEnded))"]
            + failed.map { Story.line(of: $0, workload.history) }
        return violation
    }
}
