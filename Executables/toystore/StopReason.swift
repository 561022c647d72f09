import ClusterMessages
import CommandSupport

/// Why a container's node is about to be stopped. The node cannot see that by itself, because a restart and a removal
/// send it the same signal. In doubt it is a restart, which moves no data and can be undone.
enum StopReason: Equatable {
    /// The node will be back, or nobody knows that it will not.
    case restart
    /// An operator has told the member to leave, or has removed it.
    case departure
    /// The member's pod is beyond the number that its StatefulSet should have.
    case scaleDown

    /// Decides for a member. `pods` is the number of pods that should run, if it is known. Pods are numbered from 0, at
    /// the end of their names.
    init(of member: MemberStatus, pods: Int?) throws(CommandFailure) {
        guard member.isPresent, !member.isLeaving else {
            self = .departure
            return
        }
        // A StatefulSet without pods is a cluster that was switched off, and its data has nowhere to go.
        guard let pods, pods > 0 else {
            self = .restart
            return
        }
        // A node without a name of its own is called HOST-PORT, and its port must not pass for the number of a pod.
        let parts = member.name.split(separator: "-")
        guard parts.count > 1, let suffix = parts.last, let number = Int(suffix),
            !member.address.hasSuffix(":\(suffix)")
        else {
            throw CommandFailure(
                .usage,
                "\(member.name) stays, because its name does not end with the number of a pod. Name each node like its pod."
            )
        }
        self = number < pods ? .restart : .scaleDown
    }
}
