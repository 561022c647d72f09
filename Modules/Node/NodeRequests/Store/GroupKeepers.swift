import Causality
import Hashing
import Ring
import RowGroups
import StateMachines
import Storage

/// Drives a `GroupKeeper` for each group of a store, on the thread that writes.
package struct GroupKeepers {
    /// The inner pages that are checked for a group that a batch changes, and at a tick for all groups together.
    private static let batchBudget: Int = 16
    private static let tickBudget: Int = 256
    /// The spared pages that one batch drops. On a full disk, these drops take from the reserve.
    private static let dropLimit: Int = 1024

    private let store: ObjectStore
    private var groups: [(local: ChangingGroup, keeper: GroupKeeper)] = []
    private var indices: [ByteBuffer: Int] = [:]
    /// The groups that the next commit judges.
    private var due: [Int] = []
    private var budget: Int = Self.batchBudget
    /// The tokens of the heads whose spared pages are no longer needed.
    private var released: [UInt64] = []

    /// Reads the records of a store, whose batch is empty.
    init(of store: ObjectStore) {
        self.store = store
        for head in KeptRecords.heads(in: store.reader) {
            if let key = head.key {
                guard let index = index(ofKey: key), !groups[index].keeper.isKeeping else { continue }
            }
            released.append(head.token)
        }
    }

    /// Whether a commit has work to do, even without operations.
    package var needsCommit: Bool {
        (!due.isEmpty || !released.isEmpty || store.mayHaveLostPages) && store.failing == nil
    }

    /// Lets the next commit go on with the checks, and give up what has no room any more.
    mutating func tick() {
        guard store.failing == nil else { return }
        due = groups.indices.filter { groups[$0].keeper.isChecking || groups[$0].keeper.isKeeping }
        budget = max(Self.tickBudget / max(groups.count { $0.keeper.isChecking }, 1), 1)
    }

    /// Adds the keepers' records to the batch. Call it just before each commit.
    ///
    /// - Returns: The groups whose kept states the batch gives up, although they are not whole.
    mutating func completeBatch() -> [String] {
        guard needsCommit || !store.groupChanges.all.isEmpty else { return [] }
        var abandoned: [String] = []
        for (key, change) in store.groupChanges.all { note(change, of: key) }
        for index in due {
            let local = groups[index].local
            let wasKeeping = groups[index].keeper.isKeeping
            for effect in groups[index].keeper.decide(in: local, budget: budget) {
                carryOut(effect, in: local)
                if wasKeeping, effect == .keepNothing { abandoned.append(String(buffer: local.stored.name)) }
            }
        }
        if exchange(&store.mayHaveLostPages, with: false) { noteLoss() }
        due.removeAll(keepingCapacity: true)
        budget = Self.batchBudget
        while let head = released.last, KeptRecords(ofHead: head, in: store).dropPages(limit: Self.dropLimit) {
            released.removeLast()
        }
        return abandoned
    }

    private mutating func noteLoss() {
        for key in store.headKeys where !store.reader.entries(of: store.tokenSpace.token(of: key).value).isEmpty {
            guard let index = index(ofKey: key) else { continue }
            for effect in groups[index].keeper.noteLoss() { carryOut(effect, in: groups[index].local) }
        }
    }

    private mutating func note(_ change: GroupChanges.Change, of key: ByteBuffer) {
        guard let index = index(ofKey: key) else { return }
        if !due.contains(index) { due.append(index) }
        switch change {
        case .head(let object):
            groups[index].keeper.note(head: object.flatMap(GroupKeys.slice))
        case .pageIsDeleted:
            if let page = try? GroupKeys.standard.name(ofPage: key) { groups[index].keeper.note(deleted: page) }
        case .pageIsHandedOver:
            groups[index].keeper.noteHandover()
        case .pageArrives(let object):
            guard let page = try? GroupKeys.standard.name(ofPage: key), let bytes = GroupKeys.slice(of: object) else {
                return
            }
            groups[index].keeper.note(stored: page, bytes: bytes)
        }
    }

    private mutating func carryOut(_ effect: GroupKeeper.Effect, in group: ChangingGroup) {
        let head = group.stored.headAddress
        released.removeAll { $0 == head.token }
        switch effect {
        case .keep(let bytes):
            group.records.put(bytes, token: head.token, key: head.key)
        case .spare(let name, let bytes):
            let page = group.stored.address(of: name)
            group.records.put(bytes, token: page.token, key: page.key)
        case .keepNothing:
            group.records.put(ByteBuffer(), token: head.token, key: head.key)
            released.append(head.token)
        case .release:
            group.records.dropHead(key: head.key)
            released.append(head.token)
        }
    }

    private mutating func index(ofKey key: ByteBuffer) -> Int? {
        guard let name = GroupKeys.standard.group(of: key) else { return nil }
        if let index = indices[name] { return index }
        let stored = StoredGroup(name.detached, in: store.reader, tokenSpace: store.tokenSpace)
        // While the disk fails to read a record, nothing may replace it.
        guard let keeper = try? GroupKeeper(head: stored.head, record: stored.record()) else { return nil }
        indices[stored.name] = groups.count
        groups.append((ChangingGroup(stored: stored, store: store), keeper))
        return groups.count - 1
    }
}

/// A stored group together with the batch that is about to change it.
private struct ChangingGroup: LocalGroup {
    let stored: StoredGroup
    let store: ObjectStore

    var records: KeptRecords { KeptRecords(ofHead: stored.headAddress.token, in: store) }
    var earlierHead: ByteBuffer? { stored.head }
    var hasSparedPages: Bool { records.hasPages }

    func has(_ page: PageName) -> Bool {
        let address = stored.address(of: page)
        return store.willHaveValue(token: address.token, key: address.key)
    }

    func bytes(of page: PageName) -> ByteBuffer? {
        if let bytes = stored.page(page) { return bytes }
        let address = stored.address(of: page)
        return store.pendingCopy(token: address.token, key: address.key).flatMap(GroupKeys.slice)
    }

    func hasRoom(for byteCount: Int) -> Bool { records.hasRoom(for: byteCount) }
}
