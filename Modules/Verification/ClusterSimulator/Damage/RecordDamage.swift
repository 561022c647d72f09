import StateMachines
import Storage
import VirtualDisk

/// Damage that is aimed at a record in the log of a host that is down.
struct RecordDamage {
    enum Kind: CaseIterable {
        /// Bits flip in one byte of its head, or of its value.
        case flippedHead, flippedValue
        /// Its sector is overwritten with zeros.
        case zeroedSector
        /// Its sector cannot be read until the node starts a second time.
        case unreadSector
    }

    let kind: Kind
    let host: SimulatedHost
    private let path: String
    private let range: Range<Int>
    private let mask: UInt8

    /// Draws damage to a record whose key begins with `prefix`, or returns `nil` if the host has none. It spares the
    /// last batch of each segment, in which damage can look like a torn write.
    init?(_ kind: Kind, at host: SimulatedHost, near prefix: String, using generator: inout SeededGenerator) {
        let directory = SimulatedHost.directory + "/store"
        var places: [(path: String, key: Int, limit: Int)] = []
        for name in (try? host.fileSystem.list(directory)) ?? [] where name.hasSuffix(".log") {
            let path = directory + "/" + name
            let bytes = Array((host.fileSystem.contents(of: path) ?? ByteBuffer()).readableBytesView)
            let limit = Self.offsets(of: Array("tbat".utf8), in: bytes).last ?? 0
            places += Self.offsets(of: Array(prefix.utf8), in: bytes).filter { $0 + 32 < limit }.map {
                (path, $0, limit)
            }
        }
        guard !places.isEmpty else { return nil }
        let place = places[Int(generator.below(UInt64(places.count)))]
        (self.kind, self.host, path, mask) = (kind, host, place.path, UInt8(1 + generator.below(255)))
        switch kind {
        case .flippedHead, .flippedValue:
            let offset = kind == .flippedHead ? place.key - 1 - Int(generator.below(56)) : place.key + 24
            range = offset..<offset + 1
        case .zeroedSector, .unreadSector:
            range = place.key / 512 * 512..<min(place.key / 512 * 512 + 512, place.limit)
        }
    }

    var isFlip: Bool { kind == .flippedHead || kind == .flippedValue }

    var description: String { "\(kind) at \(range) of \(path) on host \(host.index)" }

    func apply() {
        switch kind {
        case .flippedHead, .flippedValue:
            host.fileSystem.flipBits(mask, in: path, at: range.lowerBound)
        case .zeroedSector:
            guard var bytes = host.fileSystem.contents(of: path) else { return }
            bytes.setBytes([UInt8](repeating: 0, count: range.count), at: range.lowerBound)
            host.fileSystem.overwrite(path, with: bytes)
        case .unreadSector:
            host.fileSystem.setUnreadable(range, in: path)
        }
    }

    /// Ends the part of the damage that does not last.
    func pass() {
        host.fileSystem.setReadable(path)
    }

    /// Flips a bit in the value of each record with a key.
    static func flipValues(of key: ByteBuffer, at host: SimulatedHost) {
        flip(byte: key.readableBytes + 4, from: key, at: host)
    }

    /// Flips a bit in each record with a key, at a distance from the key's start.
    static func flip(byte distance: Int, from key: ByteBuffer, at host: SimulatedHost) {
        let directory = SimulatedHost.directory + "/store"
        for name in (try? host.fileSystem.list(directory)) ?? [] where name.hasSuffix(".log") {
            let path = directory + "/" + name
            let bytes = Array((host.fileSystem.contents(of: path) ?? ByteBuffer()).readableBytesView)
            for offset in offsets(of: Array(key.readableBytesView), in: bytes) {
                host.fileSystem.flipBits(1, in: path, at: offset + distance)
            }
        }
    }

    private static func offsets(of sought: [UInt8], in bytes: [UInt8]) -> [Int] {
        bytes.indices.filter { bytes[$0] == sought[0] && bytes[$0...].starts(with: sought) }
    }
}
