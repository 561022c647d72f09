import StateMachines
import Synchronization

/// The pages that a node has used last, for all of its groups and threads. A page never changes, so none is outdated.
final class PageCache: Sendable {
    /// Pages are added to the young half. If that is full, it replaces the old one. Neither is iterated.
    private struct Halves {
        var young: [PageReference: SharedPage] = [:]
        var old: [PageReference: SharedPage] = [:]
        var youngBytes: Int = 0
    }

    private let halves: Mutex<Halves> = Mutex(Halves())
    private let byteLimit: Int

    init(byteLimit: Int) {
        self.byteLimit = byteLimit
    }

    func page(_ reference: PageReference) -> SharedPage? {
        if let shared = halves.withLock({ $0.young[reference] }) { return shared }
        guard let shared = halves.withLock({ $0.old.removeValue(forKey: reference) }) else { return nil }
        insert(shared.page, as: reference)
        return shared
    }

    func insert(_ page: Page, as reference: PageReference) {
        let cost: Int = Self.cost(of: page)
        guard cost <= byteLimit / 2 else { return }
        halves.withLock { halves in
            if halves.youngBytes + cost > byteLimit / 2 { halves = Halves(old: halves.young) }
            guard halves.young[reference] == nil else { return }
            halves.young[reference] = SharedPage(page)
            halves.youngBytes += cost
        }
    }

    func remove(_ reference: PageReference) {
        halves.withLock { halves in
            halves.old[reference] = nil
            if let page = halves.young.removeValue(forKey: reference)?.page { halves.youngBytes -= Self.cost(of: page) }
        }
    }

    /// Returns the memory of a decoded page, all of whose bytes are slices of one buffer.
    private static func cost(of page: Page) -> Int {
        page.rows.bytes.storageCapacity + 8 * page.rows.indices.count + 160 * (page.children.count + 1)
    }
}
