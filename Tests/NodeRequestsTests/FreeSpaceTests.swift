import Causality
import NodeControl
import NodeRequests
import Ring
import StateMachines
import StoreFixture
import Testing
import VirtualDisk

@testable import Storage

/// What a node concludes from the state of its disk between writes.
@Suite struct FreeSpaceTests {
    @Test func `a full store accepts writes again when a periodic check finds space`() throws {
        let disk = VirtualFileSystem(capacity: 1 << 20)
        var log = LogEngine.Configuration()
        log.segmentByteCount = 32 << 10
        log.reservedByteCount = 256 << 10
        let node = try StoreFixture(on: disk, log: log)
        var maintenance = StoreMaintenance(of: node.store, on: node.engine, policy: MaintenancePolicy(), at: .zero)
        var observations = Effects<StoreObservation>()
        for number in 0..<1000 where maintenance.failing == nil {
            let write = ClientWrite(
                token: UInt64(number), key: ByteBuffer(integer: number),
                content: .value(ByteBuffer(repeating: 1, count: 10_000), contentType: ""), seeing: .everythingHere)
            _ = node.store.prepare(.write(write), wall: 1)
            #expect(maintenance.commit(into: &observations) == nil)
        }
        #expect(maintenance.failing == .full)
        disk.setCapacity(2 << 20)
        maintenance.tick(at: Instant.zero.advanced(by: .seconds(5)), into: &observations)
        #expect(maintenance.failing == nil)
    }

    @Test func `a full store takes a smaller value in place of a larger one, from a client or a replica`() throws {
        var log = LogEngine.Configuration()
        log.segmentByteCount = 32 << 10
        log.reservedByteCount = 256 << 10
        let node = try StoreFixture(on: VirtualFileSystem(capacity: 1 << 20), log: log)
        func value(_ byteCount: Int) -> Sibling.Content {
            .value(ByteBuffer(repeating: 1, count: byteCount), contentType: "")
        }
        func isStored(_ operation: StoreOperation) throws -> Bool {
            let result = node.store.prepare(operation, wall: 1)
            try node.store.commit()
            return result != .refused(.storage(.full))
        }
        func write(_ key: UInt64, _ byteCount: Int) throws -> Bool {
            try isStored(
                .write(
                    ClientWrite(
                        token: key, key: ByteBuffer(integer: key), content: value(byteCount), seeing: .everythingHere)))
        }
        func copy(_ key: UInt64, _ byteCount: Int) throws -> Bool {
            var object = try node.store.reader.read(token: key, key: ByteBuffer(integer: key)) ?? Object()
            object.write(
                value(byteCount), timestamp: .zero, seeing: .everythingHere, as: ActorID(node: .zero, epoch: 1))
            return try isStored(.merge(token: key, key: ByteBuffer(integer: key), object: object))
        }
        for key in 0..<1000 as Range<UInt64> where try !copy(key, 10_000) { break }
        #expect(try !write(0, 10_000) && !copy(1, 10_000))
        #expect(try write(0, 9_990) && copy(1, 9_990))
    }

    @Test func `short of memory, a store refuses clients' new keys first, and then those of replicas`() throws {
        let node = try StoreFixture(on: VirtualFileSystem())
        func isStored(_ operation: StoreOperation) -> Bool {
            node.store.prepare(operation, wall: 1) != .refused(.storage(.outOfMemory))
        }
        func write(_ key: UInt64, _ content: Sibling.Content = .value(ByteBuffer(integer: 1), contentType: ""))
            -> StoreOperation
        {
            .write(ClientWrite(token: key, key: ByteBuffer(integer: key), content: content, seeing: .everythingHere))
        }
        guard case .written(let object, _) = node.store.prepare(write(0), wall: 1) else { throw CancellationError() }
        func vote(on key: UInt64, isOfClient: Bool) -> Bool {
            let result = node.store.changeRegister(
                token: key, key: ByteBuffer(integer: key), merging: object, generation: .first, isOfClient: isOfClient,
                wall: 1
            ) { _, _ in }
            return (try? result.get()) != nil
        }
        try node.store.commit()
        for (base, pressure) in [(10 as UInt64, MemoryPressure.high), (20, .critical)] {
            node.store.memoryPressure = pressure
            #expect(!isStored(write(base)) && !vote(on: base, isOfClient: true))
            #expect(isStored(write(0)) && isStored(write(0, .tombstone)))
            #expect(
                isStored(.merge(token: base + 1, key: ByteBuffer(integer: base + 1), object: object))
                    == (pressure == .high))
            #expect(vote(on: base + 2, isOfClient: false) == (pressure == .high))
            let hint = node.store.prepare(.hint(recipient: .zero, token: 0, key: ByteBuffer(integer: base)), wall: 1)
            #expect((hint == .accepted) == (pressure == .high))
            try node.store.commit()
        }
    }

    @Test func `damage concerns the partitions of the listed records, or all if some are not listed`() {
        let tokens = [UInt64(3) << 59, UInt64(7) << 59]
        for (records, count) in [(2, 2), (3, 32)] {
            let damage = SegmentDamage(path: "segment", records: records, tokens: tokens)
            let ring = RingConfiguration(partitions: 32, replicas: 3) ?? .standard
            #expect(PartitionSet(damagedIn: [damage], of: ring).count == count)
        }
    }
}
