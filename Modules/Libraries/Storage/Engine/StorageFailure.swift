/// The reason why a storage operation failed.
public enum StorageFailure: Error, Hashable, Sendable {
    /// There is no file or directory with this name.
    case notFound(String)
    /// A file with this name already exists.
    case alreadyExists(String)
    /// The disk does not have enough space for this write, or the space left is reserved for others (``SpaceUse``).
    /// Nothing was written.
    case full
    /// The memory that the store may use is nearly used up, so it takes no new keys.
    case outOfMemory
    /// A system call failed: its error number, and a sentence that names the call, the path and the reason.
    case inputOutput(code: Int32, String)
    /// Another process, or another engine in this one, has the directory open.
    case locked(String)
    /// A key, a value or a batch exceeds its limit in bytes.
    case tooLarge(limit: Int)
    /// A write or a sync failed, and the batch could not be undone: it may or may not be there after the next start.
    /// The sentence describes the failure.
    case outcomeUnknown(String)
    /// After an earlier failure, it is not known what is on disk. Reads still work, writes need a restart.
    case readOnly
    /// The record of this key is damaged, or may be among the lost ones. Its value is not known, nor whether it had
    /// one.
    case damaged
    /// The engine or the file was closed, or its host crashed.
    case closed
    /// The queue for the disk is full. Nothing was done, and the caller can try again.
    case busy
    /// This engine, or this version of it, does not support the operation.
    case unsupported(String)
}

extension StorageFailure {
    /// Whether the write that failed may still turn out to have been stored.
    public var isOutcomeUnknown: Bool {
        if case .outcomeUnknown = self { true } else { false }
    }

    /// The system's error number, if there is one.
    public var code: Int32? {
        switch self {
        case .inputOutput(let code, _): code
        default: nil
        }
    }
}

extension StorageFailure: CustomStringConvertible {
    /// A sentence for a log or a response.
    public var description: String {
        switch self {
        case .notFound(let path): "\(path) does not exist"
        case .alreadyExists(let path): "\(path) already exists"
        case .full:
            "the disk is full, or has no inodes left: reads and deletes still work, other writes fail until there is room"
        case .outOfMemory: "memory is nearly used up: reads and deletes still work, new keys fail until there is room"
        case .inputOutput(_, let sentence): sentence
        case .locked(let path): "\(path) is in use by another process"
        case .tooLarge(let limit): "the write exceeds the limit of \(limit) bytes"
        case .outcomeUnknown(let sentence):
            "\(sentence); only the next start will show whether the write was stored"
        case .readOnly: "an earlier disk failure made this store read-only until it is opened again"
        case .damaged: "the value of this key is damaged or lost on this node's disk"
        case .closed: "the store is closed"
        case .busy: "too many operations wait for the disk: try again"
        case .unsupported(let what): "not supported: \(what)"
        }
    }
}
