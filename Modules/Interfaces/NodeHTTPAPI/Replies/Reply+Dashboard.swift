import HTTPServing
import NIOHTTP1
import StateMachines

extension Reply {
    /// Creates the response with a file of the dashboard.
    init(_ file: DashboardFile) {
        self.init(.ok)
        fields[.contentType] = file.mediaType
        // After an upgrade, a browser must not combine the files of two releases.
        fields[.cacheControl] = "no-cache"
        fields[.securityPolicy] = DashboardFile.securityPolicy
        fields[.typeOptions] = "nosniff"
        body = ByteBuffer(bytes: file.bytes)
    }
}
