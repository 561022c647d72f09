import CPlatformCalls
import NIOCore

extension AcceptBackoffHandler {
    /// Returns the handler that every listener of a node needs: at the limit of open files it pauses for a moment
    /// before it accepts again.
    ///
    /// Without it the listener would retry at once, and spend half a core on errors.
    package static func forListeners() -> AcceptBackoffHandler {
        AcceptBackoffHandler(shouldForwardIOErrorCaught: false) { error in
            switch error.errnoCode {
            case EMFILE, ENFILE, ENOBUFS, ENOMEM: .milliseconds(100)
            default: nil
            }
        }
    }
}
