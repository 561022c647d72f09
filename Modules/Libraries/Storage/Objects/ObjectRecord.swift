import Causality
import Hashing
import StateMachines

/// The engine's value for an object: the node's epoch for the key as a varint, then the object in its canonical form.
/// The epoch never leaves the node.
struct ObjectRecord {
    var epoch: UInt64
    var object: Object

    init(epoch: UInt64, object: Object) {
        self.epoch = epoch
        self.object = object
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            let epoch = try reader.decodeVarint("key epoch")
            let object = try Object(decoding: &reader)
            try reader.decodeEnd("object record")
            return ObjectRecord(epoch: epoch, object: object)
        }
    }

    /// Decodes only the context.
    static func context(decoding buffer: inout ByteBuffer) throws(DecodingFailure) -> CausalContext {
        try buffer.decodeFields { (reader) throws(DecodingFailure) in
            _ = try reader.decodeVarint("key epoch")
            return try Object.context(decoding: &reader)
        }
    }

    /// Returns the canonical form of the object as a slice of a record's value, without decoding it.
    static func encodedObject(in value: consuming ByteBuffer) -> ByteBuffer? {
        (try? value.decodeVarint("key epoch")) == nil ? nil : value
    }

    /// When the last value expires, or that there is none.
    var state: ValueState {
        var last: UInt64 = 0
        for sibling in object.siblings where sibling.content != .tombstone && !sibling.isShrunken {
            guard sibling.expiry != 0 else { return .lasting }
            last = max(last, sibling.expiry)
        }
        return last == 0 ? .deleted : ValueState(endingAt: last)
    }

    var encodedByteLimit: Int { ByteBuffer.varintByteLimit + object.encodedByteLimit }

    func encode(into writer: inout FieldWriter) {
        writer.writeVarint(epoch)
        object.encode(into: &writer)
    }

    func encoded() -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeFields(byteLimit: encodedByteLimit, encode)
        return buffer
    }
}

extension Object {
    /// Whether a record can hold the object, and be decoded again. A larger one would fail its whole batch.
    package var fitsRecord: Bool {
        let readable: CausalityLimits = CausalityLimits()
        return siblings.count <= readable.siblings && context.actorCount <= readable.actors
            && context.cloud.count <= readable.cloud
            && ByteBuffer.varintByteLimit + encodedByteLimit <= ObjectSize.limit
    }
}

extension StoreRefusal {
    /// The refusal of an object that does not fit into a record.
    static var exceedsRecord: StoreRefusal { .overLimit(.objectTooLarge(limit: ObjectSize.limit)) }
}

/// What an engine needs to know about these records.
extension ObjectStore {
    /// Returns the record of an object without the bytes of its values (``LogEngine/Configuration/shrink``), or `nil`
    /// if one of them has not expired by this time, in seconds since 1970, or if there are no bytes to remove.
    package static func shrunk(_ value: ByteBuffer, in space: Space, endedBy time: UInt32) -> ByteBuffer? {
        var value = value
        guard space == .objects, var record = try? ObjectRecord(decoding: &value),
            let object = record.object.shrunk(at: UInt64(time) * 1000)
        else { return nil }
        record.object = object
        return record.encoded()
    }
}
