import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// Restored and cloned disks. Both count as the loss of one host's data: a write that W nodes acknowledged is on W−1
/// others, no dot is issued twice, and in the end one node has the identity and all data.
extension FaultInjector {
    /// Takes an image of the lossy disk, which will be restored later.
    mutating func backUp(_ world: World) {
        let host = world.hosts[lossyHost]
        guard let node = host.node, !isLossyDiskReplaced else { return }
        let wait = draw(Self.second...60 * Self.second)
        if generator.chance(1, in: 3), host.diskFaults.isQuiet {
            // Stop cleanly, and take the image before the next start.
            do throws(StorageFailure) {
                try node.close()
                world.marks.count(.cleanStop)
            } catch {
                host.failure = error
            }
            world.end(host, by: .kill)
        }
        world.report("an image is taken of the disk of host \(host.index)")
        backups.append((host.id, host.fileSystem.image(), host.isDamaged))
        world.after(wait, .remedy(.restore(backup: backups.count - 1)))
    }

    /// Restores the image, unless the disk has been replaced since.
    mutating func restore(backup index: Int, in world: World) {
        let host = world.hosts[lossyHost]
        // A node without peers cannot find out that its disk has gone back in time.
        guard !isOver, !host.isGone, backups[index].id == host.id, !isLossyDiskReplaced, world.hosts.count > 2 else {
            return
        }
        hasLostDisk = true
        hasLapse = true
        hasLostCopies = true
        world.marks.count(.restoredBackup)
        world.end(host, by: .kill)
        world.report("the disk of host \(host.index) is restored from an image")
        host.replaceDisk(with: backups[index].disk.image())
        // The image is written to the same drive, whose faults go on.
        host.isDamaged = backups[index].isDamaged || host.diskFaults.change { $0.isLying || $0.misdirection != nil }
    }

    /// Starts a copy of the lossy disk on another machine.
    mutating func clone(_ world: World) {
        let host = world.hosts[lossyHost]
        guard host.node != nil, !isLossyDiskReplaced, !world.hosts.contains(where: \.isClone),
            (3..<World.hostLimit).contains(world.hosts.count)
        else { return }
        let time = draw(Self.second...60 * Self.second)
        hasLostDisk = true
        hasLapse = true
        hasLostCopies = true
        world.marks.count(.clone)
        let index = world.hosts.count
        world.report("host \(index) starts with a copy of the disk of host \(host.index)")
        world.addClone(of: host, seed: generator.next())
        do throws(StorageFailure) {
            try world.start(world.hosts[index])
        } catch {
            world.hosts[index].failure = error
            world.after(Self.second, .remedy(.start(host: index, life: world.hosts[index].life)))
        }
        world.after(time, .remedy(.endClone(host: index)))
    }

    /// Ends a clone for good.
    mutating func endClone(_ host: SimulatedHost, in world: World) {
        guard !host.isGone else { return }
        host.isGone = true
        world.report("the clone on host \(host.index) ends")
        world.end(host, by: .kill)
    }
}
