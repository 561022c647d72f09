extension Scheduler {
    /// Runs a completion after the current call has returned, so that a loop neither grows the stack nor keeps the
    /// thread.
    package func complete<Value, Failure: Error>(
        _ next: @escaping (Result<Value, Failure>) -> Void, with result: Result<Value, Failure>
    ) {
        after(.zero) { next(result) }
    }

    /// Runs a job for one element after the other, until one fails.
    package func runEach<Element, Failure: Error>(
        of elements: ArraySlice<Element>, then next: @escaping (Result<Void, Failure>) -> Void,
        run job: @escaping (Element, @escaping (Result<Void, Failure>) -> Void) -> Void
    ) {
        guard let first = elements.first else { return next(.success(())) }
        let rest: (Result<Void, Failure>) -> Void = { result in
            guard case .success = result else { return next(result) }
            self.runEach(of: elements.dropFirst(), then: next, run: job)
        }
        // A job may complete at once, which must not grow the stack.
        after(.zero) { job(first, rest) }
    }
}

extension Result {
    /// Returns the value, or passes the failure on.
    package func value<Other>(else next: (Result<Other, Failure>) -> Void) -> Success? {
        switch self {
        case .success(let value):
            return value
        case .failure(let failure):
            next(.failure(failure))
            return nil
        }
    }
}
