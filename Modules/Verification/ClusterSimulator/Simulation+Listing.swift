import Coordinator
import Hashing
import Histories
import Ring
import SimulatedNode
import StateMachines

/// The client that lists keys, in runs with ``RunOptions/isListing``.
struct ListingClient {
    var generator: SeededGenerator
    /// The pages that were requested, by number.
    var requests: [(request: ListRequest, host: Int, began: Int64)] = []
    /// Where the next page begins.
    var cursor: UInt64 = 0
    /// When the last page arrived, in nanoseconds.
    var lastSuccess: Int64 = 0

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed ^ 0x115_7ed)
    }

    /// Draws a request. Most pages are small, so that the scans of members end at different tokens.
    mutating func drawRequest(among keys: [KeyHistory]) -> ListRequest {
        let name = keys[Int(generator.below(UInt64(keys.count)))].name
        let prefix = generator.chance(1, in: 4) ? name.prefix(Int(generator.below(8))) : ""
        return ListRequest(
            prefix: ByteBuffer(substring: prefix), cursor: cursor, limit: 1 << Int(generator.below(8)),
            options: RequestOptions(
                read: generator.chance(1, in: 8) ? .all : .quorum, sloppy: !generator.chance(1, in: 4)))
    }
}

extension Simulation {
    /// Asks a random node for the next page, whether or not the last one has arrived.
    func requestPage() {
        // Later phases add keys that no client has written.
        guard world.now - Self.recoveryTime < faultsEnded else { return }
        world.after(Int64(listing.generator.below(400)) * FaultInjector.millisecond, .listingTurn)
        let running = clientSide.running
        guard !workload.isStopped, !running.isEmpty else { return }
        // The delays of `lateControl` add up, so further scans would block a connection long after the faults.
        guard world.connections.links.allSatisfy({ $0.drainsAt < world.now + 2 * FaultInjector.second }) else { return }
        let host = world.hosts[running[Int(listing.generator.below(UInt64(running.count)))]]
        let request = listing.drawRequest(among: workload.history.keys)
        listing.requests.append((request, host.index, world.now))
        var sent: ListRequest = request
        sent.options = clientSide.options(for: request.options)
        world.deliver(.node(.list(sent, client: UInt64(listing.requests.count - 1))), to: host, life: host.life)
    }

    /// Checks the response to a request for a page.
    func checkPage(_ response: ListResponse, to number: Int) -> Violation? {
        guard case .success(let page) = response else { return nil }
        let (request, host, began) = listing.requests[number]
        (listing.cursor, listing.lastSuccess) = (page.next ?? 0, world.now)
        var known = KnownWrites(before: began)
        if rules.listingsAreComplete, !formerMembers.contains(world.hosts[host].id) {
            let replicas = workload.replicas
            known.strictCopies = replicas - (request.options.read ?? .quorum).resolved(owners: replicas) + 1
            if request.options.sloppy, hasFixedOwners, replicas == world.ring.replicas {
                known.sloppyCopies = page.missing.count + 1
            }
        }
        let tokens = request.cursor...(page.next.map { $0 - 1 } ?? .max)
        let candidates = workload.history.keys.filter {
            tokens.contains($0.token.value) && $0.key.begins(with: request.prefix)
        }
        return known.check(
            page.keys, against: candidates.sorted { $0.token.value < $1.token.value }, limit: request.limit)
    }

    /// Checks that keys could be listed after the faults. Damaged stores may prevent that.
    func checkListingGoodput() -> Violation? {
        guard options.isListing, rules.allCopiesCount,
            listing.lastSuccess < faultsEnded
        else { return nil }
        return Violation(.goodput, "no page of keys was listed after the faults")
    }

    /// Whether the owners of all partitions are still those of the beginning.
    var hasFixedOwners: Bool {
        formerMembers.isEmpty && world.hosts.count == options.nodes
            && [.weight, .zone, .leave, .replace, .twoOperators, .turnover].allSatisfy { injector.options[$0] == 0 }
    }
}
