import Primitives

extension ErrorWording {
    static let kaia: ErrorWording = .init(nestsData: false) { cause in kaiaMessage(cause).map { (-32000, $0) } }

    private static func kaiaMessage(_ cause: ErrorCause) -> String? {
        switch cause {
        case .nonceTooLow: "nonce too low"
        default: nil
        }
    }
}
