import GroupSnapshots
import IdealComponents
import StateMachines
import TableEngine
import TableItems
import Testing

@testable import ClusterArchive
@testable import DynamoProtocol
@testable import Standby

struct TableLoadTests {
    private static let itemCount: Int = 40
    private static let outage: ApplyFailure = ApplyFailure(.unavailable, "no answer")

    private let sample: SampleArchive
    private let cluster: IdealStandby
    private let reader: PartReader

    init() throws {
        var schema = TableSchema(name: "orders", key: KeySchema(partition: KeyAttribute("p", .string)))
        schema.expiry = ExpirySchema(attribute: "ttl")
        let rows = ChangedRow.numbered(Self.itemCount).map {
            ChangedRow(key: $0.key, value: Item([Item.Attribute(ByteBuffer(string: "p"), .string($0.key))]).packed)
        }
        let sample = try SampleArchive()
        try sample.addPoint { draft, writes in
            draft.define(.table(7), name: "orders", definition: Table(schema, settings: TableSettings().packed).packed)
            draft.advanceBase(of: .table(7), to: nil)
            writes = [(.table(7), .slice, rows)]
        }
        let point = PointReader(sample.manifests[0], in: try sample.open(), scratch: sample.scratch)
        reader = try sample.wait { point.prepare([PartSelection(.table(7))], then: $0) }[0]
        cluster = try IdealStandby()
        self.sample = sample
    }

    /// Loads the table as `copy`. The cluster serves each request, and `intercept` may replace its answer.
    private func load(
        replacing: UInt64? = nil, bytesPerSecond: Int? = nil,
        intercept: @escaping (ApplyRequest.TableDraft, TableLoad?) -> ApplyAnswer? = { _, _ in nil }
    ) throws -> Result<Int, TableLoad.Failure> {
        var limits = TableLoad.Limits()
        limits.loadItems = 2
        limits.bytesPerSecond = bytesPerSecond
        var inFlight = 0
        var running: TableLoad?
        let send: TableLoad.Send = { request, next in
            inFlight += 1
            #expect(inFlight <= limits.loads)
            ApplyDesk(at: cluster).serve(.draft(request)) { answer in
                sample.scheduler.after(.milliseconds(10)) {
                    inFlight -= 1
                    next(intercept(request, running) ?? answer)
                }
            }
        }
        let job = TableLoad(
            try reader.part.table(named: "copy", keepsExpiry: false), from: reader, source: 5, replacing: replacing,
            scheduler: sample.scheduler, limits: limits, send: send)
        running = job
        let result = sample.scheduler.result(of: job.run)
        running = nil
        #expect(inFlight == 0)
        return result
    }

    private func installed() throws -> Table? {
        guard case .table(let table) = try cluster.ask(.draft(.lookUp(table: "copy"))) else { throw Self.outage }
        return table
    }

    @Test func `a table arrives whole although the first answer to each request is lost`() throws {
        var seen: [ApplyRequest.TableDraft] = []
        let result = try load { request, _ in
            defer { seen.append(request) }
            return seen.contains(request) ? nil : .failed(Self.outage)
        }
        #expect(result == .success(Self.itemCount))
        #expect(try cluster.ask(.draft(.findSource(table: "copy"))) == .source(5))
        #expect(try installed()?.schema.expiry == nil)
        #expect(try reader.part.table().schema.expiry?.attribute == "ttl")
    }

    @Test func `it replaces only the table that it was told to`() throws {
        _ = try load().get()
        let first = try installed()?.schema.id
        #expect(try load() == .failure(.cluster(ApplyFailure(.occupied, "Table already exists: copy"))))
        #expect(try load(replacing: first) == .success(Self.itemCount))
        #expect(try installed()?.schema.id != first)
    }

    @Test(arguments: [true, false])
    func `a cancellation or a lasting outage discards the draft`(cancels: Bool) throws {
        var discards = 0
        let result = try load { request, job in
            if case .discard = request { discards += 1 }
            guard case .load = request else { return nil }
            if cancels { job?.cancel() }
            return cancels ? nil : .failed(Self.outage)
        }
        #expect(result == .failure(cancels ? .cancelled : .cluster(Self.outage)))
        #expect(discards == 1)
        #expect(try installed() == nil)
    }

    @Test func `a missing file installs nothing`() throws {
        let name = try #require(sample.manifests[0].contents.files.last).name
        sample.files[name] = nil
        #expect(try load() == .failure(.archive(.missingFile(name))))
        #expect(try installed() == nil)
    }

    @Test func `it keeps to its rate`() throws {
        let itemBytes = try sample.rows(of: reader)[0].value?.readableBytes
        #expect(try load(bytesPerSecond: itemBytes) == .success(Self.itemCount))
        #expect(Instant.zero.duration(to: sample.scheduler.now) >= .seconds(Self.itemCount - 2))
    }
}
