import Causality
import FoundationEssentials
import JSONText
import StateMachines

// Documents with values are written straight into the body of their response, so that the values are not copied again.
extension ByteBuffer {
    /// Writes text as a string of JSON.
    mutating func writeJSON(_ text: String) {
        writeStaticString("\"")
        JSONEscaping.numbers.escape(text.utf8) { writeInteger($0) }
        writeStaticString("\"")
    }

    /// Writes values as an array of JSON, with their bytes in base64. `JSONEncoder` would take longer than the read.
    ///
    /// - Parameter wall: The cluster's time, if each value that expires is to say how many seconds it has left.
    mutating func writeJSON(_ siblings: [Sibling], at wall: UInt64? = nil) {
        writeStaticString("[")
        let start = writerIndex
        for sibling in siblings {
            guard case .value(let bytes, let stored) = sibling.content else { continue }
            writeStaticString(writerIndex == start ? #"{"contentType":"# : #",{"contentType":"#)
            let type = MediaType.ofStored(stored)
            writeJSON(type)
            if let expires = sibling.expiryText {
                writeString(#","expires":"\#(expires)""#)
                if let wall {
                    let seconds = sibling.expiry > wall ? (sibling.expiry - wall - 1) / 1000 + 1 : 0
                    writeString(#","secondsLeft":\#(seconds)"#)
                }
            }
            if type != stored {
                writeStaticString(#","storedContentType":"#)
                writeJSON(stored)
            }
            writeStaticString(#","value":""#)
            writeBytes(Data(bytes.readableBytesView).base64EncodedData())
            writeString(#"","written":"\#(sibling.timestamp.text)"}"#)
        }
        writeStaticString("]")
    }
}
