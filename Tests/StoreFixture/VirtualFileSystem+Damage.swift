import StateMachines
import Storage
import VirtualDisk

extension VirtualFileSystem {
    private struct NoSuchText: Error {}

    /// Flips a bit of a text in a store's last segment. `occurrence` selects one of its occurrences, from 0.
    package func damage(_ text: String, _ occurrence: Int = 0) throws {
        let path = "data/store/" + (try list("data/store").last { $0.hasPrefix("segment-") } ?? "")
        let (bytes, sought) = (contents(of: path).map { Array($0.readableBytesView) } ?? [], Array(text.utf8))
        let places = bytes.indices.dropLast(sought.count).filter { bytes[$0..<$0 + sought.count].elementsEqual(sought) }
        guard occurrence < places.count, flipBits(1, in: path, at: places[occurrence]) else { throw NoSuchText() }
    }
}
