"""Accounts, addresses and units that many tests use."""

DEV0, DEV1 = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266", "0x70997970c51812dc3a010c7d01b50e0d17dc79c8"
STRANGER, CONTRACT = "0x" + "77" * 20, "0x" + "c0" * 20
FRIEND = "0x00000000000000000000000000000000000a11ce"
KLAY = 10**18
NOBODY = "0x" + "00" * 20
MAILBOX = "0x0000000000000000000000000000000000000407"
GWEI = 10**9
CREATE2_DEPLOYER = "0x4e59b44847b379578588920ca78fbf26c0b4956c"
PAYMENT = {"from": DEV0, "to": STRANGER, "value": "0x1"}
# More blocks than the default settlement timeout of a channel has.
PAST_SETTLEMENT = hex(100)
MNEMONIC = "test test test test test test test test test test test junk"
