import StateMachines

/// What a group needs from the cluster. Each call gets exactly one ``StoreResult``.
package enum StoreCall: Equatable, Sendable {
    /// A strict read, or an atomic operation, which never counts a replica that is catching up.
    case readHead(isAtomic: Bool)
    /// A compare-and-swap, in which `nil` stands for no value. The two differ.
    case swapHead(from: ByteBuffer?, to: ByteBuffer?)
    /// A write that replaces the damaged copies of a head by the loss mark. A head that can be read stays as it is.
    case buryHead
    /// A strict read of a majority of the owners, or of all.
    case readPage(PageName, isFromAll: Bool)
    /// A strict write that a majority syncs.
    case writePage(PageName, ByteBuffer)
    case deletePage(PageName)
    /// A part of the list of pages, which begins with the cursor 0.
    case listPages(cursor: UInt64)
}

package enum StoreResult: Equatable, Sendable {
    case read(ByteBuffer?)
    /// A head cannot be read, and all owners have said that they lack an intact copy.
    case headIsLost
    case written
    /// A swap was not applied, because the head has another value.
    case outdated
    case listed([PageName], next: UInt64?)
    /// The call has failed. If that is not certain, it may have had its effect, or may have it at any later time.
    case failed(GroupFailure, isCertain: Bool)
}
