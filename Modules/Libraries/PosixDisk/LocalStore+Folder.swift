import Storage

extension LocalStore {
    /// Opens the store in a folder, and creates both if they do not exist. Only one store can use a folder at a time.
    public convenience init(folder: String) throws(StorageFailure) {
        var configuration = LogEngine.Configuration()
        configuration.seed = .random(in: 0 ... .max)
        try self.init(on: PosixFileSystem(), folder: folder, configuration: configuration)
    }
}
