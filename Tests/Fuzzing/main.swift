// The program that tools/fuzz builds.
//
//     toystore-fuzz                               prints the names of the targets
//     FUZZ_TARGET=NAME toystore-fuzz ARGUMENT…    runs libFuzzer, which interprets the arguments
//
// With FUZZ_SEEDS=FOLDER, it first writes the target's seeds to that folder.
import FoundationEssentials
import StateMachines

typealias Callback = @convention(c) (UnsafeRawPointer?, Int) -> Int32
typealias Arguments = UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>

@_silgen_name("LLVMFuzzerRunDriver")
func runFuzzer(_ count: UnsafeMutablePointer<Int32>, _ arguments: UnsafeMutablePointer<Arguments>, _: Callback) -> Int32

extension FuzzTarget {
    static let all: KeyValuePairs<String, @Sendable () throws -> FuzzTarget> = [
        "applying": applying,
        "frames": frames, "messages": messages, "datagrams": datagrams, "redis": redis, "redis-values": redisValues,
        "http": http, "http-bodies": httpBodies, "contexts": contexts, "cursors": cursors, "records": records,
        "manifests": manifests, "segments": segments, "backups": backups, "imports": imports, "access": access,
        "expressions": expressions, "dynamodb": dynamoDB, "items": items, "steps": tableSteps, "partiql": partiQL,
        "queries": queries, "groups": groups, "databases": databases, "rdb": rdb, "archives": archives, "s3": s3,
    ]

    static let chosen: FuzzTarget? = ProcessInfo.processInfo.environment["FUZZ_TARGET"].map { name in
        // Only `tools/fuzz --replay` gets here with another name: that of a file which was renamed.
        guard let make = all.first(where: { $0.key == name })?.value else { fatalError("\(name) is not a target") }
        return succeeding("seeding \(name)", make)
    }
}

if let target = FuzzTarget.chosen {
    if let folder = ProcessInfo.processInfo.environment["FUZZ_SEEDS"] {
        for (index, seed) in target.seeds.enumerated() {
            try Data(seed.readableBytesView).write(to: URL(filePath: "\(folder)/\(index)"))
        }
    }
    var count: Int32 = CommandLine.argc
    var arguments: Arguments = CommandLine.unsafeArgv
    _ = runFuzzer(&count, &arguments) { start, count in
        FuzzTarget.chosen?.run(ByteBuffer(tightly: UnsafeRawBufferPointer(start: start, count: count)))
        return 0
    }
} else {
    for (name, _) in FuzzTarget.all { print(name) }
}
