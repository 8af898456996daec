import Synchronization

/// The few answers at once that may grow beyond `responseBytesMax`: traces, and what a single block has of logs and
/// receipts, since nobody can ask for less than a block.
///
/// An answer has its place from when it grows until the client has read it or is gone, so that all of them together
/// are never more than `largeAnswersMax` times `traceAnswerBytesMax`, and as much again where they are compressed.
package final class LargeAnswers: Sendable {
    /// Leave to be large, given back when nobody holds it any more.
    package final class Place: Sendable {
        private let answers: LargeAnswers
        private let isReleased: Atomic<Bool> = Atomic(false)

        fileprivate init(_ answers: LargeAnswers) {
            self.answers = answers
        }

        deinit { release() }

        /// Call it once the answer is sent. The worker that has made the answer may still hold it when the client asks again.
        package func release() {
            if !isReleased.exchange(true, ordering: .relaxed) { answers.taken.withLock { $0 -= 1 } }
        }
    }

    /// How large one may get.
    let bytesMax: Int
    let placesMax: Int
    private let taken = Mutex(0)

    package init(bytesMax: Int, placesMax: Int) {
        (self.bytesMax, self.placesMax) = (bytesMax, placesMax)
    }

    /// Nil if all places are taken.
    package func enter() -> Place? {
        let isFree = taken.withLock { taken in
            guard taken < placesMax else { return false }
            taken += 1
            return true
        }
        return isFree ? Place(self) : nil
    }
}
