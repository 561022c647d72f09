import RDBFormat
import RedisCommands
import StateMachines

extension FuzzTarget {
    /// The snapshots of Redis, and the values that `RESTORE` reads once it has compared their checksum.
    static func rdb() -> FuzzTarget {
        let (a, id): (ByteBuffer, RDBStreamID) = (ByteBuffer(string: "a"), RDBStreamID(1, 2))
        let stream: [RDBItem] = [
            .entry(id, fields: [a, a]), .state(last: id, added: 1, lastDeleted: id), .group(a, last: id, read: 1),
            .delivery(id, group: a, time: 1, count: 1), .consumer(a, group: a, seen: 1),
            .owner(id, group: a, consumer: a),
        ]
        let dumped: [ByteBuffer] = [
            DumpPayload.of(.hash, [.field(a, value: a)]), DumpPayload.of(.sortedSet, [.scored(a, score: 1)]),
            DumpPayload.of(.stream, stream),
        ]
        // LZF, a module, a zipmap, an intset, and quicklists of a ziplist and of a listpack.
        let packed: [[UInt8]] = [
            [0, 0xC3, 6, 12, 1, 97, 98, 0xE0, 1, 1], [7, 1, 2, 2, 5, 1, 97, 0], [9, 7, 1, 1, 97, 1, 0, 98, 255],
            [11, 10, 2, 0, 0, 0, 1, 0, 0, 0, 5, 0], [14, 1, 14, 14, 0, 0, 0, 10, 0, 0, 0, 1, 0, 0, 1, 97, 255],
            [18, 1, 2, 12, 12, 0, 0, 0, 2, 0, 0x81, 97, 2, 5, 1, 255],
        ]
        let values: [[UInt8]] = packed + dumped.map { Array($0.readableBytesView.dropLast(DumpPayload.footerBytes)) }
        let files: [ByteBuffer] = [12, 80].map { version in
            var file: ByteBuffer = RDBFraming.header(for: version)
            for value in values { file.writeBytes([value[0], 0] + value.dropFirst()) }
            file.writeImmutableBuffer(RDBFraming.end)
            return file
        }
        return FuzzTarget(oneOf: [
            FuzzTarget(seeds: files) { input in
                require(
                    outcome(of: input, inPiecesOf: 3) == outcome(of: input, inPiecesOf: 1 << 16), "the pieces matter")
            },
            FuzzTarget(seeds: values.map { ByteBuffer(bytes: $0) }) { input in
                guard let (kind, items) = try? read(RDBInput(bytes: input)) else { return }
                let payload: ByteBuffer = DumpPayload.of(kind, items)
                require((try? read(RDBInput(bytes: payload)))?.1 == items, "\(items) do not survive a dump")
                var (rest, program): (ArraySlice<RDBItem>, ByteBuffer) = (items[...], ByteBuffer())
                _ = try? ValueKind(kind).sharedValue(limit: 1024) { rest.popFirst() }
                let restore: [ByteBuffer] = ["restore", "new", "0"].map { ByteBuffer(string: $0) } + [payload]
                let calls: [Program.Step] = [.command(restore), .command([ByteBuffer(string: "dump"), restore[1]])]
                DatabaseStep(.transaction(calls, watching: [], stamps: []), in: 0).encode(into: &program)
                _ = SampleDatabase.output(of: program)
            },
        ])
    }

    private static func outcome(of bytes: ByteBuffer, inPiecesOf size: Int) -> String {
        var pieces: ArraySlice<ByteBuffer> = bytes.pieces(of: size)[...]
        do {
            let file: RDBFile = try RDBFile(RDBInput { pieces.popFirst() ?? ByteBuffer() })
            while try file.next() != nil {}
            return "\(file.input.offset)"
        } catch {
            return "\(error)"
        }
    }

    private static func read(_ input: RDBInput) throws -> (RDBKind, [RDBItem])? {
        let value: RDBValue = try RDBValue(payload: input, version: 12)
        var items: [RDBItem] = []
        while let item = try value.next() { items.append(item) }
        return value.flaw == nil ? (value.kind, items) : nil
    }
}
