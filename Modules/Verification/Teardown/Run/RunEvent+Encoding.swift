import Coordinator
import Histories
import StateMachines

// A tag of one byte, then the fields. Numbers are varints, and texts have a length prefix.
//
//     1   timer       client
//     2   timer       operation to give up
//     3   response    operation, KeyResponse+Encoding
//     4   started     host, life
//     5   ended       host
//     6   fault       kind as text, number, 1 if it begins, text
//     7   usage       host, bytes, nanoseconds
//     8   phase       one byte
//     9   broken      rule, one byte; text
//    10   losses      disks, 1 if there was a lapse
//    11   ending      host
//    12   went back   host
//    13   redis       RedisCall

extension RunEvent {
    private enum Tag: UInt8 {
        case turn = 1
        case giveUp, response, started, ended, fault, usage, phase, broken, losses, ending, diskWentBack, redis
    }

    /// The longest text of an event in bytes.
    private static let textLimit = 1 << 16

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .timer(.turn(let client)):
            buffer.writeTag(Tag.turn.rawValue, client)
        case .timer(.giveUp(let operation)):
            buffer.writeTag(Tag.giveUp.rawValue, operation)
        case .response(let response, let operation):
            buffer.writeTag(Tag.response.rawValue, operation)
            response.encode(into: &buffer)
        case .started(let host, let life):
            buffer.writeTag(Tag.started.rawValue, host, Int(life))
        case .ending(let host):
            buffer.writeTag(Tag.ending.rawValue, host)
        case .ended(let host):
            buffer.writeTag(Tag.ended.rawValue, host)
        case .fault(let kind, let number, let isBegin, let text):
            buffer.writeTag(Tag.fault.rawValue, number, isBegin ? 1 : 0)
            buffer.writePrefixed(kind.rawValue)
            buffer.writePrefixed(String(text.prefix(Self.textLimit / 4)))
        case .usage(let host, let bytes, let nanoseconds):
            buffer.writeTag(Tag.usage.rawValue, host, bytes, Int(nanoseconds))
        case .phase(let phase):
            buffer.writeTag(Tag.phase.rawValue, Int(phase.rawValue))
        case .broken(let rule, let what):
            buffer.writeTag(Tag.broken.rawValue, Int(rule.rawValue))
            buffer.writePrefixed(String(what.prefix(Self.textLimit / 4)))
        case .losses(let disks, let hasLapse):
            buffer.writeTag(Tag.losses.rawValue, disks, hasLapse ? 1 : 0)
        case .diskWentBack(let host):
            buffer.writeTag(Tag.diskWentBack.rawValue, host)
        case .redis(let call):
            buffer.writeTag(Tag.redis.rawValue)
            call.encode(into: &buffer)
        }
    }

    /// Decodes an event that fills the buffer.
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try buffer.decodeInteger("event")) else { throw .invalid("event") }
        switch tag {
        case .turn:
            self = .timer(.turn(client: try buffer.decodeNumber("client")))
        case .giveUp:
            self = .timer(.giveUp(operation: try buffer.decodeNumber("operation")))
        case .response:
            let operation = try buffer.decodeNumber("operation")
            // Checks the end of the buffer itself.
            self = .response(try KeyResponse(decoding: &buffer), operation: operation)
            return
        case .started:
            let host = try buffer.decodeNumber("host")
            self = .started(host: host, life: UInt32(try buffer.decodeCount(limit: Int(UInt32.max), "life")))
        case .ending:
            self = .ending(host: try buffer.decodeNumber("host"))
        case .ended:
            self = .ended(host: try buffer.decodeNumber("host"))
        case .fault:
            let number = try buffer.decodeNumber("number of a fault")
            let isBegin = try buffer.decodeNumber("begin of a fault") != 0
            guard let kind = FaultKind(rawValue: try buffer.decodePrefixedString(limit: 64, "fault")) else {
                throw .invalid("fault")
            }
            self = .fault(
                kind: kind, number: number, isBegin: isBegin,
                text: try buffer.decodePrefixedString(limit: Self.textLimit, "text of a fault"))
        case .usage:
            let host = try buffer.decodeNumber("host")
            let bytes = try buffer.decodeNumber("memory")
            self = .usage(
                host: host, residentBytes: bytes, processorNanoseconds: Int64(try buffer.decodeNumber("time")))
        case .phase:
            guard let phase = RunPhase(rawValue: UInt8(try buffer.decodeCount(limit: 255, "phase"))) else {
                throw .invalid("phase")
            }
            self = .phase(phase)
        case .broken:
            guard let rule = DriverRule(rawValue: UInt8(try buffer.decodeCount(limit: 255, "rule"))) else {
                throw .invalid("rule")
            }
            self = .broken(rule, what: try buffer.decodePrefixedString(limit: Self.textLimit, "violation"))
        case .losses:
            let disks = try buffer.decodeNumber("disks")
            self = .losses(disks: disks, hasLapse: try buffer.decodeNumber("lapse") != 0)
        case .diskWentBack:
            self = .diskWentBack(host: try buffer.decodeNumber("host"))
        case .redis:
            self = .redis(try RedisCall(decoding: &buffer))
        }
        try buffer.decodeEnd("event")
    }
}

extension ByteBuffer {
    fileprivate mutating func writeTag(_ tag: UInt8, _ numbers: Int...) {
        writeInteger(tag)
        for number in numbers {
            writeVarint(UInt64(max(number, 0)))
        }
    }

    fileprivate mutating func decodeNumber(_ field: @autoclosure () -> String) throws(DecodingFailure) -> Int {
        try decodeCount(limit: .max, field())
    }
}
