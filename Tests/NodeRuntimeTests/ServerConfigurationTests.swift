import NodeControl
import ReplicaSync
import Ring
import Testing

@testable import NodeRuntime

@Suite struct ServerConfigurationTests {
    @Test func `the limits of transfers reach the control plane`() {
        var configuration = ServerConfiguration()
        (configuration.transferFloor, configuration.transferRate) = (8 << 20, 50 << 20)
        let control = configuration.control(in: .standard)
        #expect(control.transferFloor == 8 << 20)
        for rate in [control.inbound.bytesPerSecond, control.outbound.bytesPerSecond, control.hints.bytesPerSecond] {
            #expect(rate == 50 << 20)
        }
    }
}
