import FoundationEssentials
import StateMachines

@testable import CommandSupport
@testable import DataExports

extension FuzzTarget {
    /// The lines that `toystore import` reads.
    static func imports() throws -> FuzzTarget {
        let bytes: Data = Data("milk".utf8)
        let value: ExportLine.Value = ExportLine.Value(
            value: bytes, contentType: "text/plain", writtenMilliseconds: 1, expiresMilliseconds: 2)
        let exported: [ExportLine] = [
            ExportLine(export: ExportLine.Header(cluster: "toys", clusterToken: "1", prefixBase64: bytes)),
            ExportLine(key: "cart", values: [value, value]), ExportLine(keyBase64: bytes, values: []),
            ExportLine(checkpoint: ExportLine.Checkpoint(keys: 2, next: "7")),
        ]
        let typed: String = #"{"key":"a","values":[{"value":"","expires":"2030-01-31T12:00:00.5+01:00"}],"b":1}"#
        let items: String = #"{"Item":{"a":{"S":"\""}}} {"Items":[{"a":{"L":[]}}],"Count":1,"NextToken":null}"#
        let seeds: [ByteBuffer] = try exported.map { ByteBuffer(bytes: try JSONEncoder().encode($0)) }
        return FuzzTarget(seeds: seeds + [ByteBuffer(string: typed), ByteBuffer(string: items)]) { input in
            let line: [UInt8] = Array(input.readableBytesView)
            _ = ItemFormat.flaw(ofFileBeginningWith: line)
            _ = (try? ExportLine.Parsed(line))?.line.keyBytes
            _ = JSONSlice(bytes: line[...]).members?.map { ($0.value.members, $0.value.elements, $0.value.string) }
            var pieces = [line[(line.count / 2)...], line[..<(line.count / 2)]]
            var reader = ItemReader(JSONStream { pieces.popLast() ?? [] })
            while (try? reader.next()) != nil {}
        }
    }
}
