import ServiceLifecycle

/// Services that stop at the same time. A `ServiceGroup` stops its services one after the other, so their grace periods
/// would add up. If one of these fails, the others are cancelled.
struct ConcurrentServices: Service {
    let services: [any Service]

    func run() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for service in services {
                group.addTask { try await service.run() }
            }
        }
    }
}
