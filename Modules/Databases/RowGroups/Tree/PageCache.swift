import StateMachines
import Synchronization

/// The pages that a node has used last, for all of its groups and threads. A page never changes, so none is outdated.
///
/// Pages are added to the young half. If that is full, it replaces the old one. The pages are spread over stripes with
/// a lock each. The limit is for all stripes together, so that one group or one large page can use the room of all.
package final class PageCache: Sendable {
    private typealias Pages = [PageReference: SharedPage]

    /// Neither is iterated.
    private struct Halves {
        var young: Pages = [:]
        var old: Pages = [:]
        var youngBytes: Int = 0
    }

    private final class Stripe: Sendable {
        let halves: Mutex<Halves> = Mutex(Halves())
    }

    private let stripes: [Stripe]
    private let halfBytes: Int
    /// The sum of all stripes. Threads that insert at the same time can each exceed the half by one page.
    private let youngBytes: Atomic<Int> = Atomic(0)
    /// Held while the halves are replaced, because doing that twice would empty the cache.
    private let replacement: Mutex<Void> = Mutex(())

    package init(byteLimit: Int) {
        stripes = (0..<(byteLimit > 0 ? 64 : 1)).map { _ in Stripe() }
        halfBytes = byteLimit / 2
    }

    func page(_ reference: PageReference) -> SharedPage? {
        let own = stripe(of: reference)
        if let shared = own.halves.withLock({ $0.young[reference] }) { return shared }
        guard let shared = own.halves.withLock({ $0.old.removeValue(forKey: reference) }) else { return nil }
        insert(shared.page, as: reference)
        return shared
    }

    func insert(_ page: Page, as reference: PageReference) {
        let cost: Int = Self.cost(of: page)
        guard cost <= halfBytes else { return }
        if !hasRoom(for: cost) { makeRoom(for: cost) }
        let own = stripe(of: reference)
        own.halves.withLock { halves in
            guard halves.young[reference] == nil else { return }
            halves.young[reference] = SharedPage(page)
            halves.youngBytes += cost
            youngBytes.add(cost, ordering: .relaxed)
        }
    }

    func remove(_ reference: PageReference) {
        let own = stripe(of: reference)
        own.halves.withLock { halves in
            halves.old[reference] = nil
            guard let shared = halves.young.removeValue(forKey: reference) else { return }
            let cost = Self.cost(of: shared.page)
            halves.youngBytes -= cost
            youngBytes.subtract(cost, ordering: .relaxed)
        }
    }

    private func stripe(of reference: PageReference) -> Stripe {
        stripes[Int(reference.name.number % UInt64(stripes.count))]
    }

    private func hasRoom(for cost: Int) -> Bool { youngBytes.load(ordering: .relaxed) + cost <= halfBytes }

    private func makeRoom(for cost: Int) {
        // The dropped pages are freed here, after the locks, because that takes long in a large cache.
        _ = replacement.withLock { _ -> [Pages] in hasRoom(for: cost) ? [] : stripes.map(replaceOldHalf) }
    }

    /// Returns the pages that it has dropped.
    private func replaceOldHalf(of stripe: Stripe) -> Pages {
        stripe.halves.withLock { halves in
            let dropped = halves.old
            youngBytes.subtract(halves.youngBytes, ordering: .relaxed)
            halves = Halves(old: halves.young)
            return dropped
        }
    }

    /// Returns the memory of a decoded page, all of whose bytes are slices of one buffer.
    private static func cost(of page: Page) -> Int {
        page.rows.bytes.storageCapacity + 8 * page.rows.indices.count + 160 * (page.children.count + 1)
    }
}
