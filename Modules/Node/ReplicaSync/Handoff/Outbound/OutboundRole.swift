/// What an ``OutboundTransfer`` has to do with its entries of a partition. That follows from the view, and from the
/// pushes that have succeeded.
///
/// A former owner passes through four of the roles, and pushes the partition twice:
///
/// ```
///   keeping ── all owners hold it ──► handingOver ── first push ──► handedOver ── relinquish ──► stray ── second push
/// ```
/// A fallback begins at `stray`.
enum OutboundRole {
    /// The node owns the partition, or holds it for owners that do not yet. Requests need the entries.
    case keeping
    /// It only holds the partition, and so does every owner (``TransferView/releasable``). It sends what they lack.
    case handingOver
    /// They have confirmed all entries. It relinquishes the partition, and waits until the view shows that.
    case handedOver
    /// It neither owns nor holds the partition, and drops what the owners have confirmed.
    case stray
    /// It has become an owner before it was rid of its strays. It keeps them, and sends them to the other owners.
    case sharingFormerStrays
}
