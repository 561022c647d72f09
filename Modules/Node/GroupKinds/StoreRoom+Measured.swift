import Storage
import TableEngine

extension StoreRoom {
    /// Judges a node's disk, and the reason why its store refuses writes. Records take memory only in a store
    /// without a disk.
    package init(_ disk: DiskRoom?, failure: StorageFailure?) {
        if failure == .full || failure == .outOfMemory && disk == nil {
            self = .exhausted
        } else {
            self = disk?.isLow == true ? .low : .ample
        }
    }
}
