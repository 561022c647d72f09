/// What one node did during a run.
struct NodeTimeline: Sendable {
    enum State: String, Sendable {
        case up, paused, down
    }

    struct Span: Equatable, Sendable {
        var state: State
        var begin: Int64
        var end: Int64
    }

    /// The number of its host.
    let host: Int
    /// Its states from its first start on. Neighbours differ.
    private(set) var spans: [Span] = []
    /// How often it was started.
    private(set) var starts = 0
    /// The most memory that it had in each column, in bytes.
    private(set) var memory: [Double?]
    /// The most memory that it ever had, in bytes.
    private(set) var peakMemory = 0.0
    /// The processor time of all its processes, in nanoseconds.
    private(set) var processorTime = 0.0

    private let columnWidth: Int64
    private var isRunning = false
    private var isPaused = false
    private var hasLeft = false
    private var processorUse: [(sum: Double, count: Double)]
    private var lastSample: (time: Int64, processor: Double)?

    init(host: Int, columnWidth: Int64, columnCount: Int) {
        self.host = host
        self.columnWidth = columnWidth
        memory = Array(repeating: nil, count: columnCount)
        processorUse = Array(repeating: (0, 0), count: columnCount)
    }

    /// The name of the host.
    var name: String { TestHost.name(of: host) }

    /// How many processors it used in each column.
    var processors: [Double?] { processorUse.map { $0.count > 0 ? $0.sum / $0.count : nil } }

    /// How long it was in a state, in nanoseconds.
    func length(of state: State) -> Int64 {
        spans.reduce(0) { $0 + ($1.state == state ? $1.end - $1.begin : 0) }
    }

    mutating func start(at time: Int64) {
        starts += 1
        isRunning = true
        isPaused = false
        lastSample = nil
        enter(.up, at: time)
    }

    mutating func end(at time: Int64) {
        isRunning = false
        isPaused = false
        lastSample = nil
        enter(.down, at: time)
    }

    /// Notes that its process is paused or continues.
    mutating func pause(_ isPaused: Bool, at time: Int64) {
        guard isRunning, self.isPaused != isPaused else { return }
        self.isPaused = isPaused
        enter(isPaused ? .paused : .up, at: time)
    }

    /// Notes that its process has ended because it has left the cluster, so that it is not down.
    mutating func leave() {
        guard spans.last?.state == .down else { return }
        spans.removeLast()
        hasLeft = true
    }

    /// Ends the last span.
    mutating func finish(at time: Int64) {
        guard !hasLeft, let last = spans.indices.last else { return }
        spans[last].end = max(time, spans[last].begin)
    }

    private mutating func enter(_ state: State, at time: Int64) {
        // A node that has never run is not down.
        guard spans.last?.state != state, !spans.isEmpty || state == .up else { return }
        finish(at: time)
        spans.append(Span(state: state, begin: time, end: time))
    }

    /// Notes a sample of its use of resources. `processor` is the time that its process has used so far.
    mutating func use(residentBytes: Int, processor: Int64, at time: Int64) {
        let (bytes, processor) = (Double(max(residentBytes, 0)), Double(max(processor, 0)))
        peakMemory = max(peakMemory, bytes)
        processorTime += max(processor - (lastSample?.processor ?? 0), 0)
        // A sample stands for the time since the one before.
        let begin = min(lastSample?.time ?? time, time)
        for column in Int(begin / columnWidth)...Int(time / columnWidth) where memory.indices.contains(column) {
            memory[column] = max(memory[column] ?? 0, bytes)
            if let lastSample, time > lastSample.time {
                processorUse[column].sum += max(processor - lastSample.processor, 0) / Double(time - lastSample.time)
                processorUse[column].count += 1
            }
        }
        lastSample = (time, processor)
    }
}
