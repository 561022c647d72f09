import Coordinator

/// The sender of a series of requests. It tells their responses apart by tags, so that no request needs a closure.
package protocol SeriesCaller: AnyObject, Sendable {
    /// Takes some of the responses, on any thread. They come in any order, and each of them once.
    func receive(_ responses: [TaggedResponse])
}

/// A request of a series, with a number that its sender has chosen.
package struct TaggedRequest: Sendable {
    package let request: KeyRequest
    package let tag: Int

    package init(_ request: consuming KeyRequest, tag: Int) {
        self.request = request
        self.tag = tag
    }
}

/// The response to a ``TaggedRequest``.
package struct TaggedResponse: Sendable {
    package let response: KeyResponse
    package let tag: Int

    package init(_ response: consuming KeyResponse, tag: Int) {
        self.response = response
        self.tag = tag
    }
}
