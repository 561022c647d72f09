import StateMachines
import Storage
import Synchronization
import VirtualDisk

/// The current faults of a host's disk. The virtual disk asks for them at each call.
final class DiskFaults: Sendable {
    struct State: Sendable {
        var generator: SeededGenerator
        /// One in this many calls that write fails, and 1/64 as many calls that read; 0 for none.
        var failing: UInt64 = 0
        /// One in this many syncs fails; 0 for none.
        var failingSync: UInt64 = 0
        /// Whether all calls that read fail.
        var refusesReads = false
        var isFull = false
        /// Whether little space is left, which is reserved for deletes and compaction.
        var isNearlyFull = false
        var isLying = false
        /// The offset of the next write to the log is wrong by this many bytes.
        var misdirection: Int?
        /// The power fails after this many calls. All later calls fail.
        var callsUntilPowerCut: Int?
        var hasRefusedReads = false
        /// Whether a checker is using the disk.
        var isSuspended = false
        /// The number of faults so far.
        var count = 0
    }

    private let state: Mutex<State>

    init(seed: UInt64) {
        state = Mutex(State(generator: SeededGenerator(seed: seed)))
    }

    /// Changes the faults.
    func change<Result: Sendable>(_ body: (inout State) -> Result) -> Result {
        state.withLock { body(&$0) }
    }

    /// Ends all faults.
    func endAll() {
        state.withLock { state in
            state.failing = 0
            state.failingSync = 0
            state.refusesReads = false
            state.isFull = false
            state.isNearlyFull = false
            state.isLying = false
            state.misdirection = nil
            state.callsUntilPowerCut = nil
        }
    }

    /// Runs a checker's reads without faults. They then have no influence on which calls of the node fail.
    func suspended<Result>(_ body: () -> Result) -> Result {
        change { $0.isSuspended = true }
        defer { change { $0.isSuspended = false } }
        return body()
    }

    /// Whether the power has failed during a call.
    var hasLostPower: Bool { state.withLock { $0.callsUntilPowerCut == 0 } }

    /// Whether there are no faults at present.
    var isQuiet: Bool {
        state.withLock { state in
            state.failing == 0 && state.failingSync == 0 && !state.isFull && !state.isNearlyFull && !state.isLying
                && !state.refusesReads && state.callsUntilPowerCut == nil
        }
    }

    /// Whether a read has ever failed.
    var hasRefusedReads: Bool { state.withLock { $0.hasRefusedReads } }

    /// Whether the only fault is that little space is left.
    var isOnlyNearlyFull: Bool {
        state.withLock { state in
            state.isNearlyFull && state.failing == 0 && state.failingSync == 0 && !state.isFull && !state.isLying
                && !state.refusesReads && state.callsUntilPowerCut == nil
        }
    }

    /// Returns how a call fails, or `nil` if it succeeds.
    func fault(of call: FileSystemCall) -> FileSystemFault? {
        // Asking for the free space always succeeds.
        guard call.operation != .space else { return nil }
        return faultOfWork(call)
    }

    private func faultOfWork(_ call: FileSystemCall) -> FileSystemFault? {
        state.withLock { state in
            if state.isSuspended { return nil }
            if let left = state.callsUntilPowerCut {
                guard left > 0 else { return .error(code: FileSystemFault.inputOutputCode) }
                state.callsUntilPowerCut = left - 1
            }
            switch call.operation {
            case .write, .preallocate, .create, .rename, .link:
                if let distance = state.misdirection, call.operation == .write,
                    call.path.hasPrefix(SimulatedHost.directory + "/store")
                {
                    state.misdirection = nil
                    state.count += 1
                    return .misdirected(by: distance)
                }
                if state.isFull {
                    state.count += 1
                    return .full
                }
                guard state.failing > 0, state.generator.chance(1, in: state.failing) else { return nil }
                state.count += 1
                return state.generator.chance(1, in: 2) && call.operation == .write
                    ? .partial(Int(state.generator.below(256))) : .error(code: FileSystemFault.inputOutputCode)
            case .dataSync, .syncDirectory:
                // The identity's files are exempt: if a reservation of epochs were lost, a dot would be issued twice.
                if state.isLying, call.path.hasPrefix(SimulatedHost.directory + "/store") {
                    state.count += 1
                    return .ignoredSync
                }
                guard state.failingSync > 0, state.generator.chance(1, in: state.failingSync) else { return nil }
                state.count += 1
                return .error(code: FileSystemFault.inputOutputCode)
            case .read:
                guard state.refusesReads || state.failing > 0 && state.generator.chance(1, in: state.failing * 64)
                else { return nil }
                state.hasRefusedReads = true
                state.count += 1
                return .error(code: FileSystemFault.inputOutputCode)
            default:
                return nil
            }
        }
    }
}
