import JSON
package import NIOCore
import Primitives

/// An answer as it goes to the client.
package struct Answer: Sendable {
    package var body: ByteBuffer
    /// Held until the client has the answer; nil where it is of the usual size.
    var place: LargeAnswers.Place?

    init(_ body: ByteBuffer, place: LargeAnswers.Place? = nil) {
        (self.body, self.place) = (body, place)
    }
}

extension LargeAnswers {
    package convenience init(limits: RPCLimits) {
        self.init(bytesMax: limits.traceAnswerBytesMax, placesMax: limits.largeAnswersMax)
    }
}

extension JSONWriter {
    /// Everything written, together with its permission to be large.
    mutating func finishAnswer() -> Answer {
        let place = takePlace()
        return Answer(finish(), place: place)
    }

    /// Called between the elements of long results, so that they stop growing at the limit.
    package mutating func checkSize() throws(RPCError) {
        switch exceededLimit() {
        case nil: return
        case .bytes: throw .responseTooLarge
        case .places(let max): throw .tooManyLargeAnswers(max)
        case .largeBytes(let max, let advice): throw .answerTooLarge(max, "bytes", limit: "traceAnswerBytesMax", advice)
        }
    }
}

extension RPCError {
    static func tooManyLargeAnswers(_ limit: Int) -> RPCError {
        RPCError(
            code: busy.code,
            message: "too many large responses in progress: the limit is \(limit.grouped) (largeAnswersMax); try again")
    }

    /// - Parameters:
    ///   - limit: The name of the limit.
    ///   - advice: How to ask for less.
    package static func answerTooLarge(_ count: Int, _ what: String, limit: String, _ advice: String) -> RPCError {
        RPCError(
            code: responseTooLarge.code,
            message: "\(responseTooLarge.message): more than \(count.grouped) \(what) (\(limit)): \(advice)")
    }
}
