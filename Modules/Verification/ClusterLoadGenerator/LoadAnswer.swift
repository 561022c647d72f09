import Causality
import Coordinator
import KeyQueries
import RPC
import RPCFraming
import StateMachines

/// The response to a request of a load.
package enum LoadAnswer {
    case written
    /// The object of a read, or `nil` if the key is absent.
    case read(Object?)
    case listed(ListedRange)
    case failed(LoadFailureKind, RequestFailure.Outcome)

    /// Decodes the whole response, as a client would.
    init(_ frame: Frame) {
        var payload = frame.payload
        do throws(DecodingFailure) {
            if frame.flags.contains(.failure) {
                self.init(try RequestFailure(decoding: &payload))
            } else if frame.kind == .keys {
                switch try QueryAnswer(decoding: &payload) {
                case .range(let page): self = .listed(page)
                case .failed(let failure): self.init(failure)
                case .changes, .key, .resync: self = .failed(.malformed, .unknown)
                }
            } else {
                switch try KeyResponse(decoding: &payload) {
                case .written: self = .written
                case .found(let object): self = .read(object)
                case .absent: self = .read(nil)
                // Only the operation would tell that a response is this one.
                case .returned: self = .failed(.malformed, .unknown)
                case .failed(let failure): self.init(failure)
                }
            }
        } catch {
            self = .failed(.malformed, .unknown)
        }
    }

    private init(_ failure: RequestFailure) {
        self = .failed(LoadFailureKind(failure), failure.outcome)
    }

    /// Tells the ledger the outcome of a write, or has it judge that of a read.
    package func settle(_ request: LoadRequest, in ledger: WriteLedger) -> ReadFaults {
        switch (self, request.ticket) {
        case (.written, let ticket?):
            ledger.endWrite(ticket, isAcknowledged: true)
        case (.failed(_, let outcome), let ticket?):
            ledger.endWrite(ticket, isAcknowledged: false, isOver: outcome == .notApplied)
        case (.read(let object), nil) where !request.isPut:
            return ledger.judge(object, of: request.key, floor: request.floor)
        case (.listed(let page), nil):
            return Self.judge(page, of: request, in: ledger)
        default:
            break
        }
        return ReadFaults()
    }

    /// The keys of a load with scans are written only once, so their floors have not changed since the scan began.
    private static func judge(_ page: ListedRange, of scan: LoadRequest, in ledger: WriteLedger) -> ReadFaults {
        var (faults, next): (ReadFaults, Int) = (ReadFaults(), scan.key)
        let written: Int = scan.key + scan.range.written
        func skip(to end: Int) {
            for key in stride(from: next, to: min(end, written), by: 1) {
                faults.add(ledger.judge(nil, of: key, floor: ledger.floor(of: key)))
            }
        }
        for entry in page.entries {
            guard let key = RequestMaker.number(of: entry.key) else { continue }
            skip(to: key)
            faults.add(ledger.judge(entry.object, of: key, floor: key < written ? ledger.floor(of: key) : 0))
            next = key + 1
        }
        if page.next == nil { skip(to: written) }
        return faults
    }
}
