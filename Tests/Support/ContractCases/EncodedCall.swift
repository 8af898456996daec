package import ABI
package import Primitives

/// Call data for a function without an `ABIMethod`: the selector of `signature`, then `values`.
package func encodedCall(_ signature: String, _ values: [ABIValue]) -> Bytes {
    abiSelector(of: signature).selectorBytes + ABIValue.encode(values)
}
