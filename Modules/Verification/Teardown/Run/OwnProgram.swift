import Glibc

/// The program that runs.
enum OwnProgram {
    /// Its path.
    static var path: String {
        var path = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
        let count = readlink("/proc/self/exe", &path, path.count - 1)
        return String(decoding: path.prefix(max(count, 0)).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Returns the path of another program in the same folder.
    static func neighbour(_ name: String) -> String {
        let path = path
        return path.prefix(through: path.lastIndex(of: "/") ?? path.startIndex) + name
    }
}
