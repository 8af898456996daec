import Platform

/// The clock on the wall: only the host reads it.
package enum WallClock {
    /// Milliseconds of the Unix epoch.
    package static var milliseconds: UInt64 {
        var time = timespec()
        guard unsafe clock_gettime(CLOCK_REALTIME, &time) == 0 else { return 0 }
        return UInt64(time.tv_sec) * 1_000 + UInt64(time.tv_nsec) / 1_000_000
    }
}
