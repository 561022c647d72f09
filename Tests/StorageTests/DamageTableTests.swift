import Hashing
import StateMachines
import Storage
import Testing
import VirtualDisk

/// Damages each file of a store in each way, before a start and while the engine runs. Each acknowledged record must
/// still be there, or reading its key throws an error, or the store does not open. It must never look absent.
@Suite("Damage to each file of a store")
struct DamageTableTests {
    enum File: String, CaseIterable {
        case manifest = "MANIFEST"
        case sealedSegment = "segment-0000000002.log"
        case lastSegment = "last segment"
        case checkpoint = "checkpoint"
    }

    enum Damage: CaseIterable {
        case zeros, truncated, flippedByte, missing, duplicated, directory, unreadable, otherVersion
    }

    enum Moment: CaseIterable {
        case afterCleanStop, afterKill, running
    }

    enum Outcome: Equatable {
        /// Everything is there, and nothing is reported.
        case whole
        /// Everything is there, and the damage is reported.
        case wholeAndReported
        /// Some records are damaged. This is reported at the start, or once compaction has read them.
        case damaged
        /// The store does not open. The error names the file or the problem.
        case refused
    }

    /// Returns the expected outcome.
    private func expected(_ file: File, _ damage: Damage, _ moment: Moment) -> Outcome {
        switch (file, damage, moment) {
        // Open files stay open, even if they are renamed.
        case (.manifest, _, .running), (.checkpoint, _, .running), (_, .duplicated, _), (_, .missing, .running),
            (_, .directory, .running):
            .whole
        case (.manifest, .unreadable, _), (.manifest, .otherVersion, _): .refused
        case (.manifest, _, _): .wholeAndReported
        // The log has the same content.
        case (.checkpoint, _, _): .whole
        // Headers are read only if there is no manifest, or the segment was being written.
        case (_, .otherVersion, .running), (.sealedSegment, .otherVersion, _), (_, .otherVersion, .afterCleanStop):
            .whole
        case (.lastSegment, .otherVersion, .afterKill): .wholeAndReported
        default: .damaged
        }
    }

    private static let directory = "node"
    private static let keyCount = 120

    private func open(_ disk: VirtualFileSystem) throws -> LogEngine {
        try LogEngine(disk, directory: Self.directory, configuration: Harness.configuration(1))
    }

    private func put(_ number: Int, into engine: LogEngine) throws {
        var batch = WriteBatch()
        batch.put(
            .objects, token: UInt64(number) << 32, key: ByteBuffer(integer: number),
            value: ByteBuffer(repeating: UInt8(number), count: 100), hash: 1)
        try engine.append(batch, durability: .sync)
    }

    /// Returns a store with some segments, and a checkpoint of the first half.
    private func fill(_ disk: VirtualFileSystem) throws -> LogEngine {
        let engine = try open(disk)
        for number in 0..<Self.keyCount {
            try put(number, into: engine)
            if number == Self.keyCount / 2 { try engine.checkpoint() }
        }
        return engine
    }

    private func path(of file: File, on disk: VirtualFileSystem) throws -> String {
        let names = try disk.list(Self.directory)
        let name =
            switch file {
            case .manifest, .sealedSegment: file.rawValue
            case .lastSegment: try #require(names.last { $0.hasPrefix("segment-") })
            case .checkpoint: try #require(names.last { $0.hasPrefix("index-") })
            }
        return Self.directory + "/" + name
    }

    private func apply(_ damage: Damage, to path: String, of file: File, on disk: VirtualFileSystem) throws {
        var bytes = Array(try #require(disk.contents(of: path)).readableBytesView)
        switch damage {
        case .zeros: disk.overwrite(path, with: ByteBuffer(repeating: 0, count: bytes.count))
        case .truncated:
            disk.overwrite(path, with: ByteBuffer(bytes: bytes[..<(file == .lastSegment ? 0 : bytes.count / 2)]))
        case .flippedByte: disk.flipBits(1, in: path, at: min(bytes.count / 2, 1500))
        case .missing: try disk.unlink(path)
        case .duplicated:
            let name = file == .sealedSegment || file == .lastSegment ? "segment-0000000099.log" : path + ".copy"
            let copy = try disk.createFile(name.hasPrefix("segment") ? Self.directory + "/" + name : name)
            try copy.write([ByteBuffer(bytes: bytes)], at: 0)
        case .directory:
            try disk.unlink(path)
            try disk.createDirectory(path)
        case .unreadable:
            disk.setFaults { call in
                call.path == path && [.open, .read, .readIfCached].contains(call.operation) ? .error(code: 13) : nil
            }
        case .otherVersion:
            // In every format, the version follows eight bytes of magic, and a check is at the end of what it covers.
            bytes[11] = 9
            let covered = file == .manifest ? bytes.count - 8 : file == .checkpoint ? 24 : 56
            let check = Checksum.of(ByteBuffer(bytes: bytes[..<covered]), seed: 0)
            withUnsafeBytes(of: check.bigEndian) { bytes.replaceSubrange(covered..<covered + 8, with: $0) }
            disk.overwrite(path, with: ByteBuffer(bytes: bytes))
        }
    }

    /// Returns how many keys are reported as damaged or possibly lost. None may look absent or have another value.
    private func countDamaged(in engine: LogEngine, _ comment: Comment) -> Int {
        var count = 0
        for number in 0..<Self.keyCount {
            do {
                let record = try engine.get(.objects, token: UInt64(number) << 32, key: ByteBuffer(integer: number))
                let isDoubtful = record == nil && engine.lossSequence > 0
                if !isDoubtful, record?.value != ByteBuffer(repeating: UInt8(number), count: 100) {
                    Issue.record("\(comment): key \(number) is \(String(describing: record))")
                }
                count += isDoubtful ? 1 : 0
            } catch {
                count += 1
            }
        }
        return count
    }

    @Test(
        "an acknowledged record is there, or reported as damaged, or the store does not open",
        arguments: File.allCases)
    func table(file: File) throws {
        for damage in Damage.allCases {
            for moment in Moment.allCases {
                let comment: Comment = "\(file), \(damage), \(moment)"
                let disk = VirtualFileSystem()
                var engine = try fill(disk)
                switch moment {
                case .afterCleanStop: try engine.close()
                case .afterKill: disk.endProcess()
                case .running: break
                }
                try apply(damage, to: try path(of: file, on: disk), of: file, on: disk)
                let outcome = expected(file, damage, moment)
                if moment != .running {
                    let opened = Result { try open(disk) }
                    guard case .success(let again) = opened else {
                        #expect(outcome == .refused, comment)
                        #expect("\(opened)".contains("MANIFEST") || "\(opened)".contains("version"), comment)
                        continue
                    }
                    engine = again
                }
                #expect(outcome != .refused, comment)
                var damaged = countDamaged(in: engine, comment)
                while (try? engine.compactStep(budget: 64 << 10))?.hasMore == true {}
                let isReported = engine.recovery.isDamaged || !engine.takeDamage().isEmpty
                #expect((damaged > 0) == (outcome == .damaged), "\(comment): \(damaged)")
                #expect(isReported == (outcome != .whole), "\(comment): \(engine.recovery)")

                // After compaction and another start, the keys still do not look absent.
                #expect(countDamaged(in: engine, comment) == damaged, comment)
                guard damage != .unreadable else { continue }
                try? engine.close()
                disk.endProcess()
                engine = try open(disk)
                // Files that were renamed or deleted while they were open are missing now.
                let again = countDamaged(in: engine, comment)
                #expect(again == damaged || moment == .running && again > 0, "\(comment), once more")
                // Rewritten records are intact, unless the disk can read the old ones again.
                if damage == .directory, file != .manifest { continue }
                guard !engine.statistics.isReadOnly else {
                    // The manifest cannot be written if a directory has its name.
                    #expect(file == .manifest && damage == .directory)
                    continue
                }
                for number in 0..<Self.keyCount { try put(number, into: engine) }
                damaged = countDamaged(in: engine, comment)
                #expect(damaged == 0 && engine.statistics.damagedRecords == 0, comment)
                while try engine.compactStep(budget: 64 << 10).hasMore {}
                #expect(countDamaged(in: engine, comment) == 0, comment)
            }
        }
    }

    /// The first records are in the checkpoint of a clean stop, and the last ones after it in the same segment.
    @Test("damage that starts before a checkpoint does not hide that later records are lost", arguments: [true, false])
    func damageAcrossCheckpoint(isCut: Bool) throws {
        let disk = VirtualFileSystem()
        var engine = try open(disk)
        for number in 0..<20 { try put(number, into: engine) }
        try engine.close()
        engine = try open(disk)
        for number in 20..<30 { try put(number, into: engine) }
        disk.endProcess()
        let path = try path(of: .lastSegment, on: disk)
        var bytes = Array(try #require(disk.contents(of: path)).readableBytesView)
        let rest = bytes.count - 2000
        bytes.removeLast(rest)
        if !isCut { bytes += repeatElement(0, count: rest) }
        disk.overwrite(path, with: ByteBuffer(bytes: bytes))

        engine = try open(disk)
        #expect(engine.lossSequence > 0 && engine.recovery.isDamaged)
        #expect(engine.usage(of: .objects, tokens: 0...UInt64.max).records == 20)
    }

    @Test("a store without a readable manifest and segments does not count as a new one")
    func nothingReadable() throws {
        let disk = VirtualFileSystem()
        _ = try fill(disk)
        disk.endProcess()
        for name in try disk.list(Self.directory) where name.hasPrefix("segment-") {
            disk.overwrite(Self.directory + "/" + name, with: ByteBuffer(repeating: 0, count: 4096))
        }
        try disk.unlink(Self.directory + "/MANIFEST")
        let engine = try open(disk)
        #expect(!engine.recovery.isNew && engine.recovery.manifestLost && engine.lossSequence > 0)
    }

    @Test("known damage is remembered by the next start", arguments: [true, false])
    func knownDamage(isClean: Bool) throws {
        let disk = VirtualFileSystem()
        var engine = try fill(disk)
        try engine.close()
        try apply(.flippedByte, to: path(of: .sealedSegment, on: disk), of: .sealedSegment, on: disk)
        engine = try open(disk)
        #expect(!engine.recovery.hasKnownDamage, "nothing has read it yet")
        let damaged = countDamaged(in: engine, "after the damage")
        while try engine.compactStep(budget: 1 << 20).hasMore {}
        #expect(damaged > 0 && engine.statistics.damagedRecords == damaged)
        for _ in 0..<2 {
            if isClean { try engine.close() } else { disk.endProcess() }
            engine = try open(disk)
            #expect(engine.recovery.hasKnownDamage)
            while try engine.compactStep(budget: 1 << 20).hasMore {}
            #expect(engine.statistics.damagedRecords == damaged, "without a read of these keys")
            #expect(engine.takeDamage().map(\.records) == [damaged])
        }
    }

    @Test("a damaged record is reported although compaction cannot read the rest of its segment")
    func damageInUnreadableSegment() throws {
        let disk = VirtualFileSystem()
        let engine = try fill(disk)
        let file = try path(of: .sealedSegment, on: disk)
        try apply(.flippedByte, to: file, of: .sealedSegment, on: disk)
        _ = countDamaged(in: engine, "after the damage")
        disk.setFaults { $0.operation == .read ? .error(code: FileSystemFault.inputOutputCode) : nil }
        while try engine.compactStep(budget: 1 << 20).hasMore {}
        disk.setFaults(nil)
        _ = engine.takeDamage()
        for _ in 0..<2 { _ = countDamaged(in: engine, "after compaction has failed") }
        #expect(engine.takeDamage().map(\.tokens.count) == [1])
    }

    @Test("a loss is remembered over clean stops until it is cleared")
    func loss() throws {
        let disk = VirtualFileSystem()
        var engine = try fill(disk)
        disk.endProcess()
        let path = try path(of: .lastSegment, on: disk)
        try apply(.zeros, to: path, of: .lastSegment, on: disk)
        for _ in 0..<3 {
            engine = try open(disk)
            #expect(engine.lossSequence > 0)
            try engine.close()
        }
        engine = try open(disk)
        try engine.forgetLoss()
        #expect(engine.lossSequence == 0)
        try engine.close()
        #expect(try open(disk).lossSequence == 0)
    }
}
