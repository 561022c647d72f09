import Storage
import Testing

@Suite struct DiskRoomTests {
    private func room(free: Int, live: Int, garbage: Int = 0) -> DiskRoom {
        var store = StorageStatistics()
        (store.liveBytes, store.logBytes) = (live, live + garbage)
        return DiskRoom(on: DiskSpace(free: free, total: 10_000), reserve: 10, store: store)
    }

    @Test func `the reserve is not room`() {
        #expect([25, 20, 19, 5].map { room(free: $0, live: 0).byteCount } == [15, 10, 9, 0])
        #expect([20, 19].map { room(free: $0, live: 0).isLow } == [false, true])
    }

    @Test func `a disk is nearly used up only if the store could soon fill it`() {
        #expect(room(free: 700, live: 9300).isNearlyUsedUp)
        #expect(!room(free: 1100, live: 8900).isNearlyUsedUp)
        #expect(!room(free: 700, live: 6000, garbage: 3300).isNearlyUsedUp)
        #expect(!room(free: 700, live: 100).isNearlyUsedUp)
        #expect(room(free: 25, live: 0).isNearlyUsedUp)
    }
}
