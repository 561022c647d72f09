import GroupSnapshots
import Hashing
import StateMachines
import TableItems
import Testing

@testable import ClusterArchive

struct ArchiveFormatTests {
    /// An archive that a separate program has put together from the layout in ClusterArchive.md. The manifest is
    /// compressed, and the note and its backup end with a field that this release does not know.
    static let golden: [String: String] = [
        "data/000000000001-00000000000000d1":
            "000002616201310201630132b4800e672198a9b50001026162000162006538ee3925cb53be",
        "labels/00000000000000a1":
            "544f59410100000000000000a12a0d5d8f171198b6001600000000000000a100000000000000c10473686f700009206f6968"
            + "6c1f4c",
        "points/000000000001-5000-whole":
            "544f59410100000000000000a12a0d5d8f171198b601712b60400313fca00ce10e0646056628879db1843925358d91919183"
            + "9191894d848149908111040c18a12a2e32892014338830b13125263125260bc00519440499801c00d38333908138b661",
        "notes/000000000002":
            "544f59410100000000000000a12a0d5d8f171198b60040020100000000000013880100000000000017700101012300000000"
            + "00000009016200000000000000070174000000000000157c01016c61746572006c61746572bd92294b71c31c95",
    ]

    let sample: SampleArchive

    init() throws {
        sample = try SampleArchive()
        sample.files = Self.golden.mapValues { text in
            let digits = text.compactMap(\.hexDigitValue).map { UInt8($0) }
            return ByteBuffer(bytes: stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] })
        }
    }

    @Test func theGoldenArchiveIsRead() throws {
        let archive = try sample.open()
        let backup = NamedBackup(
            id: 9, name: "b", tableID: 7, tableName: "t", time: 5500, point: 1, firstNeededPoint: 1)
        #expect(archive.label.clusterName == "shop" && archive.label.clusterID == 0xc1)
        #expect(archive.index.window == 5000...6000)
        #expect(archive.index.note?.backups == [backup])
        #expect(try sample.read([PartSelection(.table(7))], at: 1) == [[ChangedRow("ac", "2"), ChangedRow("b", "")]])
        #expect(try sample.verify().isSound)
    }

    @Test func theGoldenPointIsWritten() throws {
        var file = DataFile(point: 1, id: 0xd1)
        var bytes = ByteBuffer()
        let slice = RowBlock(rows: [ChangedRow("ab", "1"), ChangedRow("ac", "2")])
        let changes = RowBlock(rows: [ChangedRow("ab", nil), ChangedRow("b", "")])
        for (block, kind) in [(slice, BlockKind.slice), (changes, .changes)] {
            let offset = bytes.readableBytes
            try sample.codec.append(block.content, to: &bytes, named: file.name)
            file.blocks.append(BlockEntry(block, as: kind, of: .table(7), at: offset..<bytes.readableBytes))
        }
        #expect(bytes == sample.files[file.name])
        var draft = PointDraft(after: nil)
        draft.define(.table(7), name: "t", definition: ByteBuffer(string: "def"))
        draft.advanceBase(of: .table(7), to: nil)
        let manifest = try draft.manifest(
            at: 5000, parentHeldUntil: 0, interval: .seconds(10), minimumWeight: 1, files: [file], codec: sample.codec)
        // Another build of zlib may compress in another way.
        #expect(try content(of: manifest.file) == content(of: sample.choose().manifest.file))
    }

    @Test func `a note with losses and deleted tables has these bytes`() throws {
        var note = ArchiveNote(serial: 2, newest: PointName(number: 1, time: 3, isWhole: true), heldUntil: 4)
        note.losses = [LostSpan(5...6)]
        note.deletedTables = [DeletedTable(name: "t", time: 7)]
        func word(_ last: UInt8) -> [UInt8] { [0, 0, 0, 0, 0, 0, 0, last] }
        let fields = [
            [52, 2, 1], word(3), [1], word(4), [1, 1, 0, 0], [1, 1], word(5), word(6), [1, 1, 116], word(7),
        ]
        #expect(note.packed == ByteBuffer(bytes: fields.joined()))
        #expect(try ArchiveNote(packed: note.packed) == note)
    }

    @Test func eachBaseCountsItsOwnChanges() throws {
        let archive = try SampleArchive()
        try archive.addBases()
        try archive.addChanges()
        try archive.addChanges()
        try archive.addBases()
        let counts: [Int?] = archive.manifests.map { $0[.keys]?.base?.changeCount }
        #expect(counts == [0, 1, 2, 0])
    }

    @Test func everyTruncationAndEveryChangedByteIsCalledDamage() throws {
        for (name, bytes) in sample.files {
            for variant in variants(of: bytes, masks: [1]) {
                sample.files[name] = variant
                let failure = try #require(archiveFailure { try sample.read([PartSelection(.table(7))], at: 1) })
                #expect(failure.kind == .damaged && failure.description.contains(name), "\(failure)")
            }
            sample.files[name] = bytes
        }
    }

    @Test func mutationsBehindTheChecksumsAreRefusedOrHarmless() throws {
        for (name, bytes) in sample.files where !name.hasPrefix("data") {
            for variant in variants(of: try content(of: ArchiveFile(name: name, bytes: bytes)), masks: [1, 2, 0x80]) {
                sample.put(try sample.codec.file(name, with: variant))
                guard (try? sample.verify().isSound) == true, let chosen = try? sample.choose() else { continue }
                #expect(archiveFailure { try sample.read(chosen.parts.map { PartSelection($0.id) }, at: 1) } == nil)
            }
            sample.files[name] = bytes
        }
    }

    @Test func aBlockHasOneEncoding() {
        let rows = [ChangedRow("", ""), ChangedRow("ab", nil), ChangedRow("abc", "1"), ChangedRow("ac", "22")]
        #expect((try? RowBlock(content: RowBlock(rows: rows).content))?.rows == rows)
        for variant in variants(of: RowBlock(rows: rows).content, masks: Array(1...255)) {
            if let block = try? RowBlock(content: variant) { #expect(block.content == variant) }
        }
    }

    @Test func aFewBytesCannotClaimMuchMemory() {
        var body = ByteBuffer()
        body.pack(1, 100 << 20, 0)
        #expect(throws: DecodingFailure.tooLarge("length", limit: 6 * 1032)) { try ArchiveCodec.inflated(body) }
    }

    @Test func anEnvelopeOpensOnlyAtItsPlace() throws {
        var envelope = ByteBuffer()
        try sample.codec.append(ByteBuffer(string: "x"), to: &envelope, named: "a")
        let places: [(UInt64, String, Int)] = [(0xa1, "a", 0), (0xa2, "a", 0), (0xa1, "b", 0), (0xa1, "a", 1)]
        let opened = places.map { archive, name, offset in
            try? ArchiveCodec(archive: archive, cipher: nil).decode(envelope, at: offset, of: name) { $0 }
        }
        #expect(opened == [ByteBuffer(string: "x"), nil, nil, nil])
    }

    @Test func aLaterFormatIsNotCalledDamage() {
        var header = ByteBuffer(string: "TOYA")
        header.pack(2, 0xa1 as UInt64)
        header.writeInteger(Checksum.of(header, seed: 0))
        sample.files[ArchiveNames.label(0xa1)] = header
        #expect(archiveFailure { try sample.open() }?.description.hasSuffix("read it with a later release") == true)
    }

    private func content(of file: ArchiveFile) throws -> ByteBuffer { try sample.codec.decode(file) { $0 } }

    /// Returns each truncation, and each change of one byte by each mask.
    private func variants(of buffer: ByteBuffer, masks: [UInt8]) -> [ByteBuffer] {
        let bytes = Array(buffer.readableBytesView)
        var variants = bytes.indices.map { ByteBuffer(bytes: bytes[..<$0]) }
        for place in bytes.indices {
            for mask in masks {
                var changed = bytes
                changed[place] ^= mask
                variants.append(ByteBuffer(bytes: changed))
            }
        }
        return variants
    }
}
