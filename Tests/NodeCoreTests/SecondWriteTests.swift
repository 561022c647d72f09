import Causality
import Hashing
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

/// The store of a coordinator that has missed a value, and has made a later write before the second one of a put.
@Suite struct SecondWriteTests {
    private static let key = ByteBuffer(string: "key")
    private static let token = Token(key: key).value

    private let fixture: StoreFixture

    init() throws {
        fixture = try StoreFixture(on: VirtualFileSystem(), durability: .none)
    }

    private func value(_ text: String) -> Sibling.Content { .value(ByteBuffer(string: text), contentType: "") }

    private func write(_ text: String, seeing: WriteContext = .everythingHere, stage: ClientWrite.Stage = .first) throws
        -> Object
    {
        var write = ClientWrite(token: Self.token, key: Self.key, content: value(text), seeing: seeing)
        write.stage = stage
        guard case .written(let object, _) = fixture.store.prepare(.write(write), wall: 1000) else {
            throw CancellationError()
        }
        try fixture.store.commit()
        return object
    }

    /// Returns the object after the second write, before which the store has merged a copy.
    private func objectAfterSecondWrite(merging copy: Object) throws -> Object {
        let object = try write("first")
        let first = try #require(object.siblings.first)
        _ = try write("later")
        _ = fixture.store.prepare(.merge(token: Self.token, key: Self.key, object: copy), wall: 1000)
        var seen = Object()
        seen.write(value("missed"), timestamp: .zero, seeing: .everythingHere, as: ActorID(node: .zero, epoch: 9))
        seen.merge(object)
        return try write("first", seeing: .seen(seen.context), stage: .second(after: first.dot, first.timestamp))
    }

    @Test func `the second write keeps its value if the key has a register`() throws {
        let promise = Object(promising: Ballot(generation: .first, round: 1, bootID: 1, attempt: 1))
        let object = try objectAfterSecondWrite(merging: promise)
        #expect(object.siblings.map(\.content) == [value("later"), value("first")])
    }
}
