import CommandSupport
import DynamoProtocol
import TableTriggers

/// The events and the responses of a function of AWS Lambda.
enum LambdaFormat {
    static let responseByteLimit: Int = 6 << 20
    private static let failuresName: String = "batchItemFailures"
    /// What the runtimes of Lambda put into an error.
    private static let errorMembers: Set<String> = [
        "errorType", "errorMessage", "stackTrace", "trace", "requestId", "cause", "causes",
    ]
    private static let punctuation: Set<UInt8> = Set("\0 \t\r\n\"'\\:=>_".utf8)
    private static let capitals: ClosedRange<UInt8> = UInt8(ascii: "A")...UInt8(ascii: "Z")

    /// Converts a record of `GetRecords`. Its items keep every byte.
    static func record(_ record: JSONSlice, from arn: JSONSlice) -> JSONSlice {
        let members: [(String, JSONSlice?)] = (record.members ?? []).map { name, value in
            guard name == "userIdentity" else { return (name, value) }
            return (name, JSONSlice(members: [("type", value["Type"]), ("principalId", value["PrincipalId"])]))
        }
        return JSONSlice(members: members + [("eventSourceARN", arn)])
    }

    /// Returns an event, as one line.
    static func event(_ records: [TriggerRecord]) -> [UInt8] {
        let list: JSONSlice = JSONSlice(elements: records.map { JSONSlice(bytes: $0.content) })
        return Array(JSONSlice(members: [("Records", list)]).bytes) + [UInt8(ascii: "\n")]
    }

    /// Judges the output of a function that has returned. It need not be JSON, unless it has a list of failures.
    /// Lambda's tools print the error of a function, and exit with 0.
    static func outcome(of output: [UInt8]) -> DeliveryOutcome {
        guard output.count <= responseByteLimit else { return .failed("its output has more than 6 MiB") }
        guard !reportsError(output) else { return .failed("it has reported an error\(excerpt(of: output))") }
        let response: JSONSlice = JSONSlice(bytes: output[...])
        guard let members = response.members else {
            // The bare name may come from an item that the function has printed.
            guard bare(output).firstRange(of: bare("\(failuresName):[".utf8)) != nil else {
                return .returned(failures: [])
            }
            return .failed("its output mentions \(failuresName), but is not one JSON object: log to the standard error")
        }
        var failures: [UInt64] = []
        for (name, list) in members where bare(name.utf8) == bare(failuresName.utf8) && list != JSONSlice("null") {
            guard let named = positions(in: list) else {
                return .failed("its \(failuresName) are not a list of objects with a SequenceNumber as itemIdentifier")
            }
            failures += named
        }
        return .returned(failures: failures)
    }

    /// Judges an HTTP response. Lambda's emulator gives a failed function the status 200, and not always the header.
    static func outcome(ofStatus status: UInt, hasFunctionError: Bool, body: [UInt8]) -> DeliveryOutcome {
        let reason: String = "it has responded with the status \(status)\(excerpt(of: body))"
        switch status {
        case 200..<300:
            return hasFunctionError ? .failed("it has reported an error\(excerpt(of: body))") : outcome(of: body)
        case 429, 503: return .unavailable(reason)
        case _ where hasFunctionError || reportsError(body): return .failed(reason)
        // A gateway answers these by itself.
        case 300..<400, 401, 403, 404, 405, 407: return .unavailable(reason)
        case 408, 502, 504: return .interrupted(reason)
        default: return .failed(reason)
        }
    }

    private static func excerpt(of output: [UInt8]) -> String {
        output.isEmpty ? "" : ": " + String(decoding: output.prefix(200), as: UTF8.self)
    }

    /// Returns whether an output ends with Lambda's error, or with the `FunctionError` that `aws lambda invoke` adds.
    /// Earlier lines are the function's log, and so is an object with other members.
    private static func reportsError(_ output: [UInt8]) -> Bool {
        guard ["errorType", "FunctionError", "Task timed"].contains(where: { output.firstRange(of: $0.utf8) != nil })
        else { return false }
        let lastLine: ArraySlice<UInt8> = output.split(separator: UInt8(ascii: "\n")).last ?? []
        let trailer: ArraySlice<UInt8> = output[(output.lastIndex(of: UInt8(ascii: "{")) ?? 0)...]
        let invocation: JSONSlice = JSONSlice(bytes: trailer)
        if invocation["StatusCode"] != nil, invocation["FunctionError"]?.string != nil { return true }
        return output.starts(with: "Task timed out after ".utf8)
            || [output[...], lastLine].contains { text in
                let names: Set<String> = Set(JSONSlice(bytes: text).members?.map(\.0) ?? [])
                return names.isSuperset(of: ["errorType", "errorMessage"]) && names.isSubset(of: errorMembers)
            }
    }

    /// Removes what differs between languages and encodings, so that no spelling of a failure passes for a success.
    private static func bare(_ text: some Sequence<UInt8>) -> [UInt8] {
        text.filter { !punctuation.contains($0) }.map { capitals.contains($0) ? $0 | 0x20 : $0 }
    }

    private static func positions(in list: JSONSlice) -> [UInt64]? {
        let entries: [JSONSlice] = list.elements
        guard !entries.isEmpty else { return list.description.filter { !$0.isWhitespace } == "[]" ? [] : nil }
        let positions: [UInt64] = entries.compactMap { entry in
            guard let text = entry["itemIdentifier"]?.string, let number = SequenceNumber(text: text) else {
                return nil
            }
            return SequenceNumber(ofRecordAt: number.position).text == text ? number.position : nil
        }
        return positions.count == entries.count ? positions : nil
    }
}
