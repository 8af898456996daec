import Synchronization
import Testing

@testable import NodeHost

struct `Who waits for blocks to reach the disk` {
    @Test func `waits for those that were ordered before, and for no later one`() {
        let watch = AppendWatch()
        let served = Mutex<[String]>([])
        func wait(_ name: String) { watch.whenSettled { served.withLock { $0.append(name) } } }
        wait("at once")
        let first = watch.order()
        wait("first")
        wait("first again")
        _ = watch.order()
        let third = watch.order()
        wait("third")
        #expect(served.withLock { $0 } == ["at once"])
        watch.settle(through: first)
        #expect(served.withLock { $0 } == ["at once", "first", "first again"])
        watch.settle(through: third)
        wait("afterwards")
        #expect(served.withLock { $0.suffix(3) } == ["first again", "third", "afterwards"])
    }
}
