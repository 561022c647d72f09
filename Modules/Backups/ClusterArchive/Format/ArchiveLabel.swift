import StateMachines
import TableItems

/// The file that makes a place an archive. It is not sealed, so its checksum tells damage from a wrong key.
package struct ArchiveLabel: ArchiveRecord {
    /// The archive's random ID.
    package let id: UInt64
    /// The ID in the ring's configuration, by which a restore recognizes the archive's own cluster.
    package let clusterID: UInt64
    package let clusterName: String
    /// The cluster's name, sealed with the archive's key if it has one.
    private let keyCheck: ByteBuffer?

    package init(id: UInt64, clusterID: UInt64, clusterName: String, cipher: (any Cipher)?) throws(ArchiveFailure) {
        self.id = id
        self.clusterID = clusterID
        self.clusterName = clusterName
        keyCheck = try cipher?.seal(clusterName.packed, context: Self.keyContext(of: id))
    }

    package init(_ file: ArchiveFile) throws(ArchiveFailure) {
        guard let id = ArchiveNames.archive(ofLabel: file.name) else { throw .damagedFile(file.name, .invalid("name")) }
        self = try ArchiveCodec(archive: id, cipher: nil).decode(file, by: Self.init(packed:))
        guard self.id == id else { throw .damagedFile(file.name, .invalid("ID")) }
    }

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        id = try fields.unpack()
        clusterID = try fields.unpack()
        clusterName = try fields.unpack()
        keyCheck = try fields.unpack()
    }

    package func encode(fields: inout ByteBuffer) { fields.pack(id, clusterID, clusterName, keyCheck) }

    package var isEncrypted: Bool { keyCheck != nil }

    package func file() throws(ArchiveFailure) -> ArchiveFile {
        try ArchiveCodec(archive: id, cipher: nil).file(ArchiveNames.label(id), with: packed)
    }

    /// Returns the codec of the archive's other files, if the key is the right one.
    package func codec(with cipher: (any Cipher)?) throws(ArchiveFailure) -> ArchiveCodec {
        switch (keyCheck, cipher) {
        case (.some, nil):
            throw ArchiveFailure(.wrongKey, "the archive is encrypted: give its key with --archive-key-file")
        case (nil, .some):
            throw ArchiveFailure(
                .wrongKey,
                "the archive is not encrypted, but a key is given: if you expect no encryption, leave out "
                    + "--archive-key-file, and run unset TOYSTORE_ARCHIVE_KEY_FILE")
        case (let check?, let cipher?) where cipher.open(check, context: Self.keyContext(of: id)) != clusterName.packed:
            throw ArchiveFailure(
                .wrongKey, "the archive is encrypted with another key: give that one with --archive-key-file")
        default:
            return ArchiveCodec(archive: id, cipher: cipher)
        }
    }

    private static func keyContext(of id: UInt64) -> ByteBuffer {
        ArchiveCodec(archive: id, cipher: nil).context(at: 0, of: ArchiveNames.label(id))
    }
}
