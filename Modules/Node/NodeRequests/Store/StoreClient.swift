import Storage

/// A recipient of the results of store operations, such as a request shard. Called by the thread that has the store.
package protocol StoreClient: AnyObject, Sendable {
    /// Operations were prepared, with these results. Operations that were simply accepted are left out.
    func prepared(_ results: [(CallID, PreparedOperation)])
    /// The batch with these operations was committed, or the commit failed.
    func committed(_ calls: [CallID], _ failure: StorageFailure?)
}
