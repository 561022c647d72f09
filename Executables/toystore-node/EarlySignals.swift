import Glibc

/// The handling of signals until the node takes it over, for example while the configuration is read from a pipe.
enum EarlySignals {
    /// Makes SIGTERM and SIGINT end the process with 0, as they end a node, and ignores what a node ignores.
    static func install() {
        for number in [SIGTERM, SIGINT] { signal(number) { _ in _exit(0) } }
        for number in [SIGHUP, SIGUSR1, SIGUSR2] { signal(number, SIG_IGN) }
    }
}
