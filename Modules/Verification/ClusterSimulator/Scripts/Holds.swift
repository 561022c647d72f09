/// The messages that a script holds back. Their connections stay open, so the nodes take them for slow ones.
final class Holds {
    /// Holds back the messages of some kinds between some hosts.
    final class Hold {
        fileprivate let matches: (Message) -> Bool
        /// In the order of their arrival.
        fileprivate(set) var messages: [Message] = []

        fileprivate init(_ matches: @escaping (Message) -> Bool) {
            self.matches = matches
        }
    }

    /// Sees each message that is not held back.
    var observer: ((Message) -> Void)?
    private var holds: [Hold] = []
    private let world: World

    init(in world: World) {
        self.world = world
    }

    /// Begins to hold messages back. `nil` stands for any host.
    @discardableResult
    func add(_ kinds: [Message.Kind], from sender: SimulatedHost? = nil, to recipient: SimulatedHost? = nil) -> Hold {
        let (sender, recipient) = (sender?.index, recipient?.index)
        let hold = Hold { message in
            kinds.contains(message.kind) && message.sender == sender ?? message.sender
                && message.recipient == recipient ?? message.recipient
        }
        holds.append(hold)
        return hold
    }

    /// Ends a hold, and lets its messages arrive.
    func release(_ hold: Hold) {
        holds.removeAll { $0 === hold }
        for message in hold.messages { world.after(0, message.event) }
    }

    /// Ends these holds, or else all. Their messages are lost.
    func lose(_ some: Hold...) {
        holds.removeAll { hold in some.isEmpty || some.contains { $0 === hold } }
    }

    /// Keeps an event if a hold matches it, and returns whether one does.
    func keep(_ event: ClusterEvent) -> Bool {
        guard !holds.isEmpty || observer != nil, let message = Message(event, in: world) else { return false }
        guard let hold = holds.first(where: { $0.matches(message) }) else {
            observer?(message)
            return false
        }
        hold.messages.append(message)
        return true
    }
}
