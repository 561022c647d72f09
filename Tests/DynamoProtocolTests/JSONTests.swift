import StateMachines
import Testing

@testable import DynamoProtocol

@Suite struct JSONTests {
    let client = Client()

    @Test func malformedJSONIsASerializationError() {
        let values = [
            "{N:1}", "{S:'\t'}", #"{S:'\ud800'}"#, #"{S:'\x'}"#, "{B:'AAA'}", "{B:'A=AA'}", "{B:'A==='}", "{B:'AA-_'}",
            "{BOOL:'truer'}", "{L:{}}", "{L:[{S:''},]}", "{S:''}}}", "[]", "{NULL:truer}",
        ]
        for value in values { client.refuses("PutItem", ["Item:{v:\(value)}": ""], as: "Serialization") }
        client.refuses("Scan", ["Limit:'1'": "integer", "Limit:99999999999999999999": "integer"], as: "Serialization")
        let whole = Array(#"{"TableName":"books","x":[1,null],"Item":{"p":{"S":"é\""}}}"#.utf8)
        for body in whole.indices.map({ Array(whole[..<$0]) }) + [whole.filter { $0 != 0xa9 }] {
            let reply = #expect(throws: DynamoReply.self) {
                try DynamoCall(operation: "PutItem", body: ByteBuffer(bytes: body), from: client.origin)
            }
            #expect(reply?.errorType == "SerializationException")
        }
    }

    @Test func anItemHasAtMost32Levels() {
        func nested(_ count: Int) -> String {
            book(
                1,
                "v:" + String(repeating: "{M:{v:", count: count) + "{SS:['']}" + String(repeating: "}}", count: count))
        }
        client.expect("BatchWriteItem", "RequestItems:{books:[{PutRequest:{Item:\(nested(31))}}]}", "…")
        client.expect("GetItem", "Key:\(book(1))", "Item:" + nested(31))
        client.refuses(
            "PutItem", [nested(32): "Nesting", String(repeating: "[", count: 99_999): "Nesting"], after: "Item:")
    }

    @Test(arguments: [1, 7, 8, 9, 17]) func eachByteIsClassifiedAtEachPlace(count: Int) {
        for place in 0..<count {
            let wrong = (UInt8.min...UInt8.max).filter { byte in
                let classes = (0..<count).map { $0 == place ? byte : 0x20 }.withUnsafeBytes(ByteClasses.init)
                return (classes.isASCII, classes.hasControls, classes.hasMarks)
                    != (byte < 0x80, byte < 0x20, byte == 0x22 || byte == 0x5c)
            }
            #expect(wrong == [])
        }
    }
}
