import Causality
import Glibc
import Hashing
import NodeControl
import PosixDisk
import Ring
import StateMachines
import Storage

/// Writes keys straight into the store of a stopped node that is alone in its cluster. They are those of
/// `Benchmarks/lib/load.py`, and their values have 100 bytes.
///
///     swift run -c release toystore-store-filler DIRECTORY KEYS
@main
struct StoreFiller {
    static func main() throws {
        let arguments = CommandLine.arguments
        let disk = PosixFileSystem()
        guard arguments.count == 3, let count = Int(arguments[2]), count > 0,
            let home = try NodeHome.open(in: arguments[1], on: disk, bootID: .random(in: 0...UInt64.max)),
            !home.mustAskOthers(hasSeeds: false)
        else {
            print("usage: toystore-store-filler DIRECTORY KEYS, with the data of a node that is alone in its cluster")
            exit(2)
        }
        let engine = try LogEngine(disk, directory: arguments[1] + "/store")
        let store = try home.openStore(
            on: engine, durability: .interval, limits: SiblingLimits(), hintLimit: 0, hasSeeds: false)
        let value = ByteBuffer(bytes: (0..<100).map { _ in UInt8.random(in: 0...255) })
        let wall = UInt64(time(nil)) * 1000
        for number in 0..<count {
            let digits = String(number)
            let key = ByteBuffer(string: "key-" + String(repeating: "0", count: max(8 - digits.utf8.count, 0)) + digits)
            let write = ClientWrite(
                token: home.ring.tokenSpace.token(of: key).value, key: key, content: .value(value, contentType: ""),
                seeing: .seen(CausalContext()))
            if case .refused(let reason) = store.prepare(.write(write), wall: wall) {
                print("key \(number) is refused: \(reason)")
                exit(1)
            }
            if number % 4096 == 4095 { try store.commit() }
        }
        try store.commit()
        try engine.checkpoint()
        try engine.close()
    }
}
