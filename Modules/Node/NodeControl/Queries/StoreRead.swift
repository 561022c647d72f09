import KeyQueries
import Ring
import StateMachines
import Storage

/// A question that needs the disk.
package struct StoreRead: Sendable {
    package let requester: QueryRequester
    let question: MemberQuestion
    let boot: UInt64
    let space: TokenSpace

    package func perform(on reader: ObjectReader) -> MemberAnswer {
        do throws(StorageFailure) {
            switch question {
            case .scan(let scan, _):
                return .scanned(try reader.range(scan, in: space))
            case .read(let read):
                return try reader.scanSoundStore { (_) throws(StorageFailure) in
                    let reading: LogReading = LogReading(read, of: reader, boot: boot)
                    return .read(try reading.answer(in: space))
                }
            case .tail:
                return .failed
            }
        } catch {
            return error == .busy ? .busy : .failed
        }
    }
}
