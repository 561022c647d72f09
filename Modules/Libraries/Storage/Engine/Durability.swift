/// Whether a write is on disk when it is acknowledged.
///
/// The raw values are those of the setting `durability`.
public enum Durability: String, CaseIterable, Hashable, Sendable {
    /// The write is synced to disk before it is acknowledged.
    case sync
    /// The write is only passed to the operating system, and the owner of the engine calls ``StorageEngine/sync()``
    /// every second. A crash of the host may lose the writes since the last sync.
    case interval
    /// The write is only passed to the operating system, which writes it to disk later. A crash of the host may lose
    /// all writes since the last sync. The log engine syncs after every 2 MiB.
    case none
}
