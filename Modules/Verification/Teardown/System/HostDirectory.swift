import FoundationEssentials
import Glibc
import StateMachines

/// The directory with the data of a node that is paused or not running.
struct HostDirectory: Sendable {
    let path: String

    /// Copies the contents to another folder, which is created if there is none and emptied if there is one.
    func copy(to other: String) async throws(HostFailure) {
        try Self(path: other).clear()
        // Files whose blocks can be shared need no time.
        try await HostTool.run("cp", ["-a", "--reflink=auto", "\(path)/.", other])
    }

    /// Removes the contents. The directory itself stays, because it can be a mounted disk.
    func clear() throws(HostFailure) {
        do {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
            for name in try FileManager.default.contentsOfDirectory(atPath: path) {
                try FileManager.default.removeItem(atPath: "\(path)/\(name)")
            }
        } catch {
            throw HostFailure("\(path) cannot be emptied: \(error)")
        }
    }

    /// Flips single bits in random files, as a disk does that fails slowly. Returns which, as text for reports.
    func flipBits(_ count: Int, using generator: inout SeededGenerator) throws(HostFailure) -> [String] {
        guard let names = try? FileManager.default.subpathsOfDirectory(atPath: path) else {
            throw HostFailure("\(path) cannot be read")
        }
        let sizes = names.sorted().compactMap { name -> (name: String, count: Int64)? in
            guard let attributes = try? FileManager.default.attributesOfItem(atPath: "\(path)/\(name)"),
                attributes[.type] as? FileAttributeType == .typeRegular, let size = attributes[.size] as? UInt, size > 0
            else { return nil }
            return (name, Int64(size))
        }
        guard !sizes.isEmpty else { return [] }
        var flipped: [String] = []
        for _ in 0..<count {
            // Mostly any byte of the disk, but sometimes any file, because small ones can be important.
            var (place, index) = (Int64(generator.below(UInt64(sizes.reduce(0) { $0 + $1.count }))), 0)
            while place >= sizes[index].count {
                place -= sizes[index].count
                index += 1
            }
            if generator.chance(1, in: 8) {
                index = Int(generator.below(UInt64(sizes.count)))
                place = Int64(generator.below(UInt64(sizes[index].count)))
            }
            let (name, offset) = (sizes[index].name, Int(place))
            let file = open("\(path)/\(name)", O_RDWR | O_CLOEXEC)
            guard file >= 0 else { throw HostFailure("\(path)/\(name) cannot be opened", code: errno) }
            defer { close(file) }
            var byte: UInt8 = 0
            guard pread(file, &byte, 1, offset) == 1 else { continue }
            byte ^= 1 << UInt8(generator.below(8))
            guard pwrite(file, &byte, 1, offset) == 1 else {
                throw HostFailure("\(path)/\(name) cannot be changed", code: errno)
            }
            flipped.append("byte \(offset) of \(name)")
        }
        return flipped
    }
}
