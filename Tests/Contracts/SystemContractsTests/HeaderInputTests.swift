import ABI
import Chain
import ContractCases
import Crypto
import EVM
import Primitives
import Testing

@testable import NativeCalls

/// A contract that returns 1 if its argument is a header, and otherwise 0.
private struct HeaderReader: SystemContract {
    static let name = "HeaderReader"
    static let address = Address(lastBytesOf: keccak256([3]))
    static let events: [ABIEvent] = []
    static let method = ABIMethod<Bytes, UInt256>.nonpayable("read", "header", returns: "isHeader")

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [SystemFunction(Self.method, body: read)]
    }

    private func read<State: StateReader>(
        _ call: inout SystemCall<State>, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        do { _ = try Header(rlp: encoded) } catch { return 0 }
        return 1
    }
}

struct `A header that is passed to a native contract` {
    @Test(arguments: [HeaderForm.istanbul, .cancun, .prague, .amsterdam], [false, true])
    func `may have another form than Prague's only with the amendment`(form: HeaderForm, isAmended: Bool) throws {
        var rules = ChainRules(chainID: 1, pocFund: .zero, kirFund: .zero)
        rules.features = isAmended ? [.exactHeaders] : []
        var header = Header(slotNumber: form == .amsterdam ? 0 : nil)
        header.form = form
        var journal = Journal(PlainState())
        var gas = GasMeter(1_000_000)
        let call = NativeCall(
            caller: .zero, address: HeaderReader.address, value: 0, input: HeaderReader.method.data(header.rlp),
            isStatic: false, in: Environment(block: .sample, origin: .zero))
        let output = try FeatureContract(HeaderReader()).contract(under: rules).run(call, in: &journal, gas: &gas)
        #expect(output.last == (isAmended || form == .prague ? 1 : 0))
        #expect(try Header(rlp: header.rlp).form == form)
    }
}
