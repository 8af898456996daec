import Primitives

// What Amsterdam charges for touching the state.
//
// The order of the steps is part of consensus: an account or a slot enters the block's access list only after the gas
// that is known without reading it has been paid (EIP-7928). These functions are out of line, because the
// interpreter's loop is sensitive to its size.

extension CallStack {
    /// SSTORE of a loaded cell, with more gas than the stipend.
    ///
    /// - Returns: What is left of `gas`; negative if it is not enough.
    @inline(never)
    mutating func store(_ word: UInt256, in index: Int, gas: Int64, _ overlay: inout Overlay) -> Int64 {
        let cell: Overlay.CellEntry = overlay.cells[index]
        var gas: Int64 = gas - (cell.isWarm ? DynamicGas.warmAccess : DynamicGas.coldSlot)
        if overlay.hasExhaustedReads { return -1 }
        overlay.warm(cell: index)
        overlay.access(cell: index)
        guard cell.current != word else { return gas }
        if cell.current == cell.atStart {
            gas -= AmsterdamGas.slotWrite
            if cell.atStart.isZero, !stateGas.charge(AmsterdamGas.newSlot, orFrom: &gas) { return -1 }
        } else if word == cell.atStart {
            overlay.refund += AmsterdamGas.slotWrite
            if word.isZero { stateGas.refund(AmsterdamGas.newSlot, to: &gas) }
        }
        if !cell.atStart.isZero {
            if word.isZero { overlay.refund += AmsterdamGas.slotCleared }
            if cell.current.isZero { overlay.refund -= AmsterdamGas.slotCleared }
        }
        overlay.set(cell: index, to: word)
        return gas
    }

    /// Charges one of the four calls for its target, the account that the target delegates to, and its value.
    ///
    /// - Parameter gas: What is left after the memory has been paid for. It may be negative.
    /// - Returns: What is left of it; negative if it is not enough.
    @inline(never)
    mutating func chargeCall(
        of target: Int, delegate: Int?, hasValue: Bool, accountCharge: Gas, gas: Int64, _ overlay: inout Overlay
    ) -> Int64 {
        var gas: Int64 = hasValue ? gas - AmsterdamGas.callValue : gas
        guard overlay.access(target, paying: &gas) else { return -1 }
        if let delegate, !overlay.access(delegate, paying: &gas) { return -1 }
        return stateGas.charge(accountCharge, orFrom: &gas) ? gas : -1
    }

    /// Charges the outermost call for an account that it creates, and for the account whose code it runs instead.
    ///
    /// - Returns: Whether its gas is enough.
    @inline(never)
    mutating func chargeEntry(_ callee: inout Callee, delegate: Int?, _ overlay: inout Overlay) -> Bool {
        let isCreated: Bool = (callee.kind == .create || !callee.value.isZero) && overlay.isDead(callee.account)
        if isCreated, !stateGas.charge(AmsterdamGas.newAccount, orFrom: &callee.gas) { return false }
        guard let delegate else { return true }
        return overlay.access(delegate, paying: &callee.gas)
    }

    /// Charges for the code that a creation leaves: its hash as execution, and its bytes as state.
    mutating func chargeDeposit(bytes: Int, gas: inout Int64) -> Bool {
        gas -= DynamicGas.hashedWord * Int64((bytes + 31) / 32)
        return stateGas.charge(AmsterdamGas.stateByte * Gas(bytes), orFrom: &gas)
    }

    /// SELFDESTRUCT of the frame on top, whose heir is loaded. It never burns anything (EIP-8246).
    ///
    /// - Returns: Whether the frame's gas is enough.
    @inline(never)
    mutating func bequeath(_ balance: UInt256, to heir: Int, _ overlay: inout Overlay) -> Bool {
        let level: Int = frames.count - 1
        let account: Int = frames[level].account
        let access: Int64 = overlay.accessCost(heir, fork)
        var gas: Int64 = frames[level].gas - (access == DynamicGas.warmAccess ? 0 : access)
        guard gas >= 0 else { return false }
        overlay.access(heir)
        if overlay.isMade(heir, by: balance, fork) {
            gas -= AmsterdamGas.accountWrite
            guard stateGas.charge(AmsterdamGas.newAccount, orFrom: &gas) else { return false }
        }
        frames[level].gas = gas
        overlay.transferWithLog(balance, from: account, to: heir)
        if overlay.accounts[account].isCreated { overlay.markDestroyed(account, keepingBalance: true) }
        return true
    }
}

extension Overlay {
    /// Takes the price of reading an account from `gas`, and counts the account as accessed if that was enough.
    fileprivate mutating func access(_ number: Int, paying gas: inout Int64) -> Bool {
        gas -= accessCost(number, .amsterdam)
        if gas >= 0 { access(number) }
        return gas >= 0
    }
}
