import Histories
import StateMachines
import TableEngine
import TableItems

/// Applies consecutive records to what is known of a table, and checks that each follows from the ones before it.
struct StreamReplay {
    private struct State {
        let exists: Bool
        /// `nil` if the view does not tell.
        let image: Item?

        func admits(_ item: Item?) -> Bool { exists == (item != nil) && (image == nil || image == item) }
    }

    private let stream: TableStream
    private var states: [ItemName: State] = [:]
    /// The state of the other items, if that is known.
    private let rest: State?
    private var time: UInt64 = 0

    /// Begins with all items of the table, or by default without knowing any.
    init(of stream: TableStream, from items: [Item]? = nil) {
        self.stream = stream
        rest = items.map { _ in State(exists: false, image: nil) }
        for item in items ?? [] { states[item.name] = State(exists: true, image: item) }
    }

    mutating func apply(_ record: StreamRecord) throws(Violation) {
        let note = record.note
        let name = note.name
        let (old, new) = note.images
        func flaw(_ text: String, _ rule: Invariant = .streamsReplayTables) -> Violation {
            Violation(rule, "in stream \(stream.id) of \(stream.name.table), \(record.summary) \(text)")
        }
        guard exchange(&time, with: record.time) <= record.time else {
            throw flaw("is older than the record before it", .streamsHaveOneOrder)
        }
        guard (old != nil) == (note.findsItem && stream.view.hasOldImage),
            (new != nil) == (note.leavesItem && stream.view.hasNewImage), note.key == name.key.packed
        else { throw flaw("does not fit the view \(stream.view)") }
        guard old == nil || old != new else { throw flaw("changes nothing") }
        if let state = states[name] ?? rest, !(old.map(state.admits) ?? (state.exists == note.findsItem)) {
            throw flaw("does not follow from \(state.image.map { "\(ModelItem($0))" } ?? "what came before")")
        }
        states[name] = State(exists: note.leavesItem, image: new)
    }

    /// Checks the result against all items of the table.
    func compare(with items: [Item]) throws(Violation) {
        let found = Dictionary(items.map { ($0.name, $0) }) { first, _ in first }
        let wrong = Set(states.keys).union(found.keys).filter { (states[$0] ?? rest)?.admits(found[$0]) == false }
        guard let name = wrong.map({ "\($0)" }).min() else { return }
        throw Violation(.streamsReplayTables, "\(stream.name.table) and its stream \(stream.id) differ in \(name)")
    }
}

extension ChangeNote {
    var name: ItemName { Self.item(key).name }
    var images: (old: Item?, new: Item?) { (old.map(Self.item), new.map(Self.item)) }
    var findsItem: Bool { kind != .insert }
    var leavesItem: Bool { kind == .insert || kind == .modify }

    /// Decodes an item. One that cannot be read fits no model.
    private static func item(_ bytes: ByteBuffer) -> Item { (try? Item(packed: bytes)) ?? Item() }
}

extension StreamRecord {
    var summary: String {
        let images = [note.images.old, note.images.new].map { $0.map { "\(ModelItem($0))" } ?? "no image" }
        return "the \(note.kind) of \(note.name) at \(position), from \(images[0]) to \(images[1]),"
    }
}
