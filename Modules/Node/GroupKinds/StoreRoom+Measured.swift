import Storage
import TableEngine

extension StoreRoom {
    /// Judges a node's disk, and the reason why its store refuses writes.
    package init(_ disk: DiskRoom?, failure: StorageFailure?) {
        if failure == .full || failure == .outOfMemory {
            self = .exhausted
        } else {
            self = disk?.isLow == true ? .low : .ample
        }
    }
}
