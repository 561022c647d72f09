import ArchivePlaces
import ClusterArchive
import ClusterMessages
import FoundationEssentials
import Glibc
import Logging
import StateMachines
import Storage
import Synchronization

/// Checks each second that the node's next start would find what it uses now: its data, and the key of its archive.
/// Open files go on working after they were deleted, moved or mounted over, so no write would show that.
final class NextStartWatch: Sendable {
    private struct Inode: Equatable {
        let device: dev_t
        let number: ino_t
    }

    private struct State {
        var isChecking: Bool = false
        var isDisplaced: Bool = false
        var keyProblem: HealthProblem?
    }

    /// A listing of the store grows with its size, so only one of so many checks makes it.
    private static let listingPeriod: Int = 5

    private let checks: Atomic<Int> = Atomic(0)
    private let name: String
    /// The absolute path of the data directory, and its store. The engine's lock keeps that inode from being reused.
    private let data: (path: String, store: Inode)?
    /// The file of the key, unless that was a pipe.
    private let key: (path: String, cipher: any Cipher)?
    private let lastingProblem: HealthProblem?
    private let logger: Logger?
    private let state: Mutex<State> = Mutex(State())

    init(_ configuration: ServerConfiguration, name: String, logger: Logger?, system: SystemFiles = .current) {
        self.name = name
        self.logger = logger
        let given = configuration.directory
        let path = given.hasPrefix("/") ? given : "\(FileManager.default.currentDirectoryPath)/\(given)"
        let isReal = configuration.fileSystem == nil && configuration.engine == .log
        data = Self.status(of: path + "/store").flatMap {
            isReal ? (path, Inode(device: $0.st_dev, number: $0.st_ino)) : nil
        }
        if let file = configuration.archive.keyFile, let cipher = configuration.archive.access?.cipher,
            Self.status(of: file).map({ $0.st_mode & S_IFMT == S_IFREG }) == true, !file.hasPrefix("/dev/")
        {
            key = (file, cipher)
        } else {
            key = nil
        }
        let paths: [String?] = [data?.path, configuration.archive.place]
        lastingProblem = paths.compactMap(\.self).first(where: system.isRemovedBySystemd).map {
            HealthProblem(
                .storage,
                "systemd deletes \($0) when \(name) stops, because of PrivateTmp: choose a path outside /tmp and /var/tmp"
            )
        }
        if let lastingProblem { logger?.warning("\(lastingProblem.message)") }
    }

    /// A directory that has gone is a problem of the store instead.
    var problems: [HealthProblem] { [lastingProblem, state.withLock { $0.keyProblem }].compactMap(\.self) }

    /// Begins a check on a thread that may wait for the disk.
    func tick(beside storage: StorageRunner) {
        guard data != nil || key != nil, !state.withLock({ exchange(&$0.isChecking, with: true) }) else { return }
        storage.runOnTaskThread { [self] isOpen in
            guard isOpen else { return }
            let (displacement, keyProblem) = (checkData(of: storage), checkKey())
            let earlier = state.withLock { state in
                exchange(
                    &state, with: State(isDisplaced: state.isDisplaced || displacement != nil, keyProblem: keyProblem))
            }
            if let displacement, !earlier.isDisplaced { storage.stopWriting(because: displacement) }
            if let keyProblem, earlier.keyProblem == nil { logger?.warning("\(keyProblem.message)") }
        }
    }

    private func checkData(of storage: StorageRunner) -> StorageFailure? {
        guard let data else { return nil }
        let found = Self.status(of: data.path + "/store").map { Inode(device: $0.st_dev, number: $0.st_ino) }
        let lacksFile = ["/store/MANIFEST", "/identity", "/membership"].contains {
            access(data.path + $0, F_OK) != 0 && errno == ENOENT
        }
        let isListingDue = checks.add(1, ordering: .relaxed).newValue.isMultiple(of: Self.listingPeriod)
        guard lacksFile || found ?? data.store != data.store || isListingDue && storage.lacksSegmentFile() else {
            return nil
        }
        return .inputOutput(
            code: ESTALE,
            "the data directory \(data.path), or a file of it, was deleted, moved or mounted over, so the next start "
                + "would not find the data. Put it back and restart the node, or save the data with toystore export before you stop it"
        )
    }

    private func checkKey() -> HealthProblem? {
        guard let key, let sealed = try? key.cipher.seal(ByteBuffer(), context: ByteBuffer()),
            (try? ArchiveKey.cipher(fromFile: key.path))?.open(sealed, context: ByteBuffer()) == nil
        else { return nil }
        return HealthProblem(
            .archive,
            "\(key.path) does not have the key with which \(name) encrypts the archive any more: put it back, because "
                + "nothing can be restored without it")
    }

    private static func status(of path: String) -> stat? {
        var status = stat()
        return stat(path, &status) == 0 ? status : nil
    }
}

extension SystemFiles {
    /// Returns whether a path is in a mount that systemd has made for one run of the service.
    func isRemovedBySystemd(_ path: String) -> Bool {
        let mounts = lines(of: "/proc/self/mountinfo").map { $0.split(separator: " ") }
        let around = mounts.filter { $0.count > 4 && (path + "/").hasPrefix($0[4] + "/") }
        // The last of the innermost mounts is the one on top.
        let innermost = around.reversed().max { $0[4].count < $1[4].count }
        return innermost?[3].split(separator: "/").contains {
            $0.hasPrefix("systemd-private-") || $0 == "unit-private-tmp"
        } == true
    }
}
