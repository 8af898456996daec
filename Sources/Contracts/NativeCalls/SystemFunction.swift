package import ABI
package import EVM
import Primitives

/// A function of a native contract: its declaration and its implementation.
///
/// The body takes and returns the Swift types of the declaration, so the two cannot disagree.
package struct SystemFunction<State: StateReader> {
    package typealias Call = SystemCall<State>
    package typealias Failure = NativeFailure<State.Failure>

    let declaration: ABIFunction
    /// Takes the call data after the selector, and returns the return data.
    let answer: (inout Call, ArraySlice<UInt8>) throws(Failure) -> Bytes

    /// A write in a `view` halts for any caller. Only a `payable` function accepts value.
    package init<each Input, Output>(
        _ method: ABIMethod<(repeat each Input), Output>,
        body: @escaping (inout Call, repeat each Input) throws(Failure) -> Output
    ) {
        let (name, mutability) = (method.declaration.name, method.declaration.mutability)
        declaration = method.declaration
        answer = { (call: inout Call, data: ArraySlice<UInt8>) throws(Failure) -> Bytes in
            if mutability == .view { call.isStatic = true }
            try call.require(mutability == .payable || call.value.isZero, "\(name) takes no value")
            let arguments: (repeat each Input)
            do throws(ABIError) {
                arguments = try method.arguments(in: data)
            } catch {
                throw call.reverted("\(name): \(error)")
            }
            return method.returnData(try body(&call, repeat each arguments))
        }
    }
}
