import CTunDevice
import Glibc
import StateMachines
import Synchronization

/// The thread of a ``PacketSwitch``.
struct PacketForwarder: ~Copyable {
    /// The longest IPv4 packet, in bytes.
    private static let packetLimit = 65_535
    /// How many packets of one host are forwarded before it is the turn of the next.
    private static let burst = 64
    /// How long the thread sleeps at most, in nanoseconds. After this time it notices new hosts, or that it has to end.
    private static let longestSleep: Int64 = 20_000_000

    private let control: PacketSwitch.Control
    /// The thread's copy of the table, and the version that it has.
    private var table = SwitchTable()
    private var version = -1
    private var requests: [pollfd] = []
    private var filter: LinkFilter
    private var delayed = DelayQueue()
    private var counts = PacketCounts()
    private var publishedCounts = PacketCounts()
    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: packetLimit, alignment: 8)

    init(_ control: PacketSwitch.Control, seed: UInt64) {
        self.control = control
        filter = LinkFilter(seed: seed)
    }

    deinit {
        for port in table.ports {
            close(port.descriptor)
        }
        buffer.deallocate()
    }

    /// Forwards packets until the switch is closed.
    mutating func run() {
        while true {
            refresh()
            guard !table.isClosed else { return }
            let sleep = deliverDue()
            publishCounts()
            guard toystore_poll(&requests, Int32(requests.count), sleep) > 0 else { continue }
            for index in requests.indices where requests[index].revents != 0 {
                forwardPackets(of: index)
            }
        }
    }

    /// Copies the table if it has changed.
    private mutating func refresh() {
        let latest = control.version.load(ordering: .acquiring)
        guard latest != version else { return }
        version = latest
        table = control.table.withLock { $0 }
        for port in table.ports[requests.count...] {
            requests.append(pollfd(fd: port.descriptor, events: Int16(POLLIN), revents: 0))
        }
    }

    private mutating func publishCounts() {
        guard counts != publishedCounts else { return }
        publishedCounts = counts
        control.counts.withLock { $0 = counts }
    }

    /// Delivers the packets whose delay is over. Returns how long the thread may sleep, in nanoseconds.
    private mutating func deliverDue() -> Int64 {
        guard delayed.earliest != nil else { return Self.longestSleep }
        let now = Self.now()
        while let packet = delayed.popDue(at: now) {
            let bytes = packet.span.bytes
            // The host that has the address now, which may be another one than when the packet was sent.
            guard let header = PacketHeader(bytes), let port = table.receiver(at: header.destination) else {
                counts.undeliverable += 1
                continue
            }
            deliver(bytes, to: port.descriptor)
        }
        guard let earliest = delayed.earliest else { return Self.longestSleep }
        return min(now.nanoseconds(to: earliest), Self.longestSleep)
    }

    private mutating func forwardPackets(of index: Int) {
        for _ in 0..<Self.burst {
            let count = read(requests[index].fd, buffer.baseAddress, buffer.count)
            guard count > 0 else {
                // A device that is gone would wake the thread forever. A negative descriptor is not polled.
                if count == 0 || (errno != EAGAIN && errno != EINTR) { requests[index].fd = -1 }
                return
            }
            refresh()
            forward(UnsafeRawBufferPointer(rebasing: buffer[..<count]).bytes, from: table.ports[index])
        }
    }

    private mutating func forward(_ packet: RawSpan, from sender: SwitchTable.Port) {
        guard let header = PacketHeader(packet), let receiver = table.receiver(at: header.destination) else {
            counts.undeliverable += 1
            return
        }
        guard let rules = table.rules(of: SwitchTable.Link(sender: sender.host, receiver: receiver.host)) else {
            return deliver(packet, to: receiver.descriptor)
        }
        switch filter.decide(header.transport, under: rules) {
        case .block: counts.blocked += 1
        case .lose: counts.lost += 1
        case .reset:
            counts.reset += 1
            if let reset = ConnectionReset(answering: packet, header) {
                deliver(reset.packet.span.bytes, to: sender.descriptor)
            }
        case .forward(let delay, let copyDelay):
            deliver(packet, to: receiver.descriptor, after: delay)
            if let copyDelay {
                counts.duplicated += 1
                deliver(packet, to: receiver.descriptor, after: copyDelay)
            }
        }
    }

    private mutating func deliver(_ packet: RawSpan, to descriptor: Int32, after delay: Int64) {
        guard delay > 0 else { return deliver(packet, to: descriptor) }
        if delayed.insert(packet, due: Self.now().advanced(byNanoseconds: delay)) {
            counts.delayed += 1
        } else {
            counts.overflowed += 1
        }
    }

    private mutating func deliver(_ packet: RawSpan, to descriptor: Int32) {
        let count = packet.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
        if count > 0 {
            counts.delivered += 1
        } else {
            counts.overflowed += 1
        }
    }

    private static func now() -> Instant {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }
}
