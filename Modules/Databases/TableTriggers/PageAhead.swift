/// The next page of a stream, which is read while the function has the one before it.
final class PageAhead {
    private var result: Result<TriggerPage, StreamFailure>?
    private var waiter: ((TriggerPage?) -> Void)?

    /// Begins to read, unless the stream has nothing after the page.
    init?(after page: TriggerPage, limit: Int, from streams: any StreamPort) {
        guard page.remainder > 0, let last = page.records.last, let iterator = page.next else { return nil }
        streams.read(after: last.position, iterator: iterator, limit: limit) { [self] result in
            self.result = result
            waiter?(try? result.get())
        }
    }

    /// Gives the page once it is there; `nil` if the read has failed.
    func take(then next: @escaping (TriggerPage?) -> Void) {
        if let result { next(try? result.get()) } else { waiter = next }
    }
}
