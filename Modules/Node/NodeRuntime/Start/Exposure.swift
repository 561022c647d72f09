import NIOCore
import NodeControl
import RPC
import RPCFraming
import StateMachines
import Storage

/// Who has allowed a node without a secret to serve other machines.
enum Exposure: Equatable {
    /// The node has a secret or a loopback address, so it needs no permission.
    case closed
    /// The operator has, at this node or at the seed through which it once joined.
    case declared
    /// Nobody yet. The node is new, so it has nothing to reveal, and it only joins through a seed that is `declared`.
    case awaitingSeed

    /// The file by which a member remembers that the seed through which it has joined was `declared`.
    private static let fileName: String = "insecure"

    /// Decides it before the node opens a port. Throws if the node must not open one.
    init(
        of configuration: ServerConfiguration, at bindHost: String, in directory: DataDirectory,
        with contents: DirectoryContents
    ) throws(StartFailure) {
        if let flaw = configuration.flawOfExposure(at: bindHost) { throw .configuration(flaw) }
        if configuration.secretFile != nil || !contents.isOfMember { try Self.forget(in: directory) }
        if configuration.isInsecure {
            self = .declared
        } else if configuration.secretFile != nil || LoopbackCheck.isLoopback(bindHost) {
            self = .closed
        } else if contents.isOfMember {
            let mark: ByteBuffer? = try directory.using { () throws(StorageFailure) in
                try Self.file(in: directory).read()
            }
            guard mark != nil else { throw .configuration(Self.refusal(at: bindHost)) }
            self = .declared
        } else {
            // Nodes that create a cluster together have no seed that could allow it.
            guard configuration.expectedNodes == nil else { throw .configuration(Self.refusal(at: bindHost)) }
            self = .awaitingSeed
        }
    }

    /// Throws unless a new node may become a member: through a seed that has answered so, or without one.
    func admit(at host: String, through seed: InquiryClient.Answer?, in directory: DataDirectory) throws(StartFailure) {
        guard self == .awaitingSeed else { return }
        guard seed?.isInsecure == true else {
            throw .configuration("no seed was started with --insecure, and " + Self.refusal(at: host))
        }
        try directory.using { () throws(StorageFailure) in
            try Self.file(in: directory).replace(with: ByteBuffer(integer: UInt8(1)))
        }
    }

    fileprivate static func refusal(at host: String) -> String {
        "without a secret, anybody who reaches \(host) could read and delete all data. Give all nodes the same "
            + "--secret-file, from toystore secret FILE. If you trust everybody in that network, start them with --insecure"
    }

    private static func file(in directory: DataDirectory) -> CheckedFile {
        CheckedFile(path: "\(directory.path)/\(fileName)", directory: directory.path, fileSystem: directory.fileSystem)
    }

    private static func forget(in directory: DataDirectory) throws(StartFailure) {
        try directory.using { () throws(StorageFailure) in
            do throws(StorageFailure) {
                try directory.fileSystem.unlink("\(directory.path)/\(fileName)")
            } catch .notFound {
                return
            }
        }
    }
}

extension ProtocolFeatures {
    /// The acceptor's cluster has been declared insecure. An inquiry announces it, to learn that from the reply.
    static let insecure: ProtocolFeatures = ProtocolFeatures(rawValue: 1 << 15)
}

extension ServerConfiguration {
    /// Why the node must not start, as far as that is known without resolving a name or reading its data directory.
    package var flawOfExposure: String? { flawOfExposure(at: OwnAddress.literal(host)) }

    fileprivate func flawOfExposure(at address: String?) -> String? {
        guard secretFile == nil else {
            return isInsecure
                ? "a node with --secret-file is not --insecure. To serve plaintext too while a running cluster gets "
                    + "its secret, use --keep-plaintext" : nil
        }
        guard let address, !isInsecure, !hostFollowsSeeds, !LoopbackCheck.isLoopback(address) else { return nil }
        return Exposure.refusal(at: host)
    }
}
