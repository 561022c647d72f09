import CommandSupport
import NIOCore
import RDBFormat

/// One of the two Redis ports, as the place of an import. What it cannot take goes into the report.
protocol RedisTarget: AnyObject {
    /// Writes the keys of a snapshot.
    func load(_ keys: SnapshotKeys) async throws
    /// Applies commands that have changed a database of the source.
    func apply(_ commands: [[ByteBuffer]], in database: Int) async throws
    /// Applies `FLUSHALL`.
    func flushAll() async throws
    /// Is called often while the import follows its source.
    func keepAlive() async throws
    /// Ends the following.
    func finish() async throws
}

/// The keys of a snapshot that a port may take. It reports the other records, and the progress.
final class SnapshotKeys {
    /// The key whose value is to be read; `nil` after the last one.
    private(set) var current: RDBKey?
    private let file: RDBFile
    private let size: Int
    let choice: DatabaseChoice
    private let report: RedisImportReport
    private var count: Int = 0

    init(of snapshot: Snapshot, choice: DatabaseChoice, report: RedisImportReport) throws {
        (file, size, self.choice, self.report) = (try RDBFile(RDBInput(snapshot.open())), snapshot.size, choice, report)
    }

    func advance() throws {
        current = nil
        while current == nil, let record = try file.next() {
            switch record {
            case .key(let key) where !choice.wants(key.database): break
            case .key(let key):
                if let obstacle = choice.obstacle(to: key.database) {
                    report.omit(key: key.name, in: key.database, because: obstacle)
                } else {
                    current = key
                    count += 1
                }
            case .memberExpiries(let name, let database):
                if choice.wants(database), choice.obstacle(to: database) == nil {
                    report.omitFieldExpiry(of: name, in: database)
                }
            case .oversizedKey: report.omit(.key, ByteBuffer(), because: "its name is too long to be read")
            case .functions(let title): report.omit(.functions, title, because: "Toystore has only EVAL")
            case .moduleData(let name):
                report.omit(.moduleData, ByteBuffer(string: name), because: "Toystore has no modules")
            }
        }
    }

    func showProgress() { report.show("\(Quantity.keys(count)) read", part: Double(file.input.offset) / Double(size)) }
}
