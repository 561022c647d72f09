import Causality
import Coordinator
import StateMachines
import Testing

@testable import RowGroups

@Suite struct KeyTests {
    let keys = GroupKeys.standard

    @Test func `a request for a page has a short timeout, and asks for all owners or the reserve`() throws {
        let name = reference(0).name
        guard case .key(.get(let get)) = keys.request(for: .readPage(name, isFromAll: true), of: bytes("g")),
            case .key(.put(let put)) = keys.request(
                for: .writePage(name, bytes("p")), of: bytes("g"), reserve: .removal)
        else { throw GroupFailure.timeout }
        #expect(get.options == RequestOptions(read: .all, write: .quorum, sloppy: false, timeout: 2_000_000_000))
        #expect(put.content == .value(bytes("p"), contentType: "r"))
    }

    @Test func `a failure of the store keeps its kind and its certainty`() {
        func text(_ result: StoreResult) -> String {
            if case .failed(let failure, let isCertain) = result { "\(failure.kind) \(isCertain)" } else { "\(result)" }
        }
        let responses: [KeyResponse] = [
            .failed(.preconditionFailed), .failed(.tooLarge(limit: 1)), .failed(.invalid("")),
        ]
        #expect(
            responses.map { text(keys.result(of: $0)) } == [
                "outdated", "tooLarge true", "invalid true",
            ])
        #expect(text(keys.result(of: ListResponse.failure(.invalid("")))) == "unavailable true")
    }

    @Test func `the reason for an uncertain write does not speak of its outcome`() {
        let failure = GroupFailure(.full, RequestFailure.full("disk", outcome: .notApplied).description)
        #expect(keys.result(of: .failed(.full("disk", outcome: .unknown))) == .failed(failure, isCertain: false))
    }
}
