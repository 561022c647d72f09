import StateMachines

/// Reading in the order of the log, which is fast but may leave out objects.
extension ObjectReader {
    /// The number of bytes in the log, including those of replaced records. O(segments).
    package var logByteCount: Int { engine.statistics.logBytes }

    /// Divides the log into at most `count` ranges (``StorageEngine/logRanges(count:)``).
    package func logRanges(count: Int) -> [Range<UInt64>] {
        engine.logRanges(count: count)
    }

    /// Passes the keys and the encoded objects at the start of a range of the log to `body`, and returns the rest of
    /// the range (``StorageEngine/readLog(_:byteLimit:recordLimit:where:)``). The objects match their checksums.
    package func readLog(
        _ range: Range<UInt64>, byteLimit: Int, entryLimit: Int, where isWanted: (_ token: UInt64) -> Bool,
        _ body: (_ key: ByteBuffer, _ encodedObject: ByteBuffer) -> Void
    ) throws(StorageFailure) -> Range<UInt64> {
        let (records, rest) = try engine.readLog(range, byteLimit: byteLimit, recordLimit: entryLimit, where: isWanted)
        for record in records {
            if let object = ObjectRecord.encodedObject(in: record.value) { body(record.key, object) }
        }
        return rest
    }
}
