import AccessControl
import Histories
import StateMachines

/// The faults of a ``SecurityDrill``. Each kind is on in two of three drills.
final class SecurityFaults {
    private enum Kind: CaseIterable {
        case partition, kill, massRestart, fullDisk, slowDisk, restoredDisk, loss, delay
    }

    /// The least time between two losses of a disk, in milliseconds. No command lasts that long, so none loses two of
    /// the disks that have confirmed it.
    private static let lossInterval: Int64 = 10_000

    private let cluster: GuardedCluster
    private let kinds: [Kind]
    /// Earlier contents of the hosts' disks.
    private var images: [(host: GuardedHost, disk: StoredAccess?)] = []
    private var lastLoss: Int64 = -SecurityFaults.lossInterval

    init(in cluster: GuardedCluster) {
        self.cluster = cluster
        kinds = Kind.allCases.filter { _ in cluster.draw(below: 3) > 0 }
    }

    /// Begins one fault, which ends by itself.
    func inject() {
        guard let kind = cluster.pick(kinds), let host = cluster.pick(cluster.members) else { return }
        let (cluster, duration) = (cluster, cluster.generator.logUniform(100...20_000))
        switch kind {
        case .partition:
            for member in cluster.members { member.side = cluster.draw(below: 2) }
            cluster.report("\(cluster.members.filter { $0.side == 1 }.map(\.name)) are cut off for \(duration) ms")
            cluster.after(duration) { for member in cluster.members { member.side = 0 } }
        case .kill:
            restart(host, after: duration / 2)
        case .massRestart:
            guard cluster.draw(below: 4) == 0 else { return }
            for member in cluster.members { restart(member, after: cluster.generator.logUniform(50...5000)) }
        case .fullDisk:
            cluster.report("the disk of \(host.name) is full for \(duration) ms")
            host.isDiskFull = true
            cluster.after(duration) { host.isDiskFull = false }
        case .slowDisk:
            cluster.report("the disk of \(host.name) is slow for \(duration) ms")
            host.isDiskSlow = true
            cluster.after(duration) { host.isDiskSlow = false }
        case .restoredDisk:
            images.append((host, host.disk))
            if let (owner, disk) = cluster.pick(images) { restore(disk, at: owner) }
        case .loss:
            cluster.losses = cluster.draw(below: 30)
        case .delay:
            cluster.delays = cluster.draw(below: 50)
        }
    }

    /// Ends all faults at once.
    func heal() throws(Violation) {
        cluster.report("all faults end")
        (cluster.losses, cluster.delays) = (0, 0)
        for host in cluster.members + cluster.formerMembers {
            (host.side, host.isDiskFull, host.isDiskSlow) = (0, false, false)
        }
        for host in cluster.members { try cluster.start(host) }
    }

    /// Returns whether a host may lose its disk now, and counts that as a loss.
    func permitLoss(of host: GuardedHost) -> Bool {
        guard !host.isHeldDown, lastLoss + Self.lossInterval <= cluster.now, cluster.checker.canSpare(host) else {
            return false
        }
        lastLoss = cluster.now
        cluster.checker.excuseSurveys()
        return true
    }

    func restart(_ host: GuardedHost, after milliseconds: Int64) {
        cluster.kill(host)
        cluster.after(milliseconds) { [cluster] () throws(Violation) in try cluster.start(host) }
    }

    private func restore(_ disk: StoredAccess?, at host: GuardedHost) {
        guard permitLoss(of: host) else { return }
        cluster.kill(host)
        cluster.report("the disk of \(host.name) is restored")
        (host.disk, host.isHeldDown) = (disk, true)
        if host.allowsPlaintext { cluster.checker.excusePlaintext() }
        // A restore takes longer than a reply of the earlier process is waited for.
        cluster.after(GuardedCluster.timeout + 1) { [cluster] () throws(Violation) in
            host.isHeldDown = false
            try cluster.start(host)
        }
    }
}
