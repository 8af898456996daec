import EVM
public import Primitives
import Validation

extension BlockReplay {
    /// Runs the first `count` transactions, and returns what each has returned or reverted with. Nil for one that halted.
    public mutating func outputs(ofFirst count: Int) throws(CallError) -> [Bytes?] {
        try (0..<count).map { index throws(CallError) in
            if case .halted = try stage.run(message(index)).status { return nil }
            return stage.output
        }
    }
}
