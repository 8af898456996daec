// The fault files in configs/faults. `inject` accepts their names, but nodes list only the built-in faults.
// Tests/Clients/dashboard/test_controls.py compares this table with the files.

/** The name, the title, the possible levels, and the broken rule if the file names one. */
const rows = [
  ["blob-transaction", "Include a blob transaction", "P", "transactionKind"],
  ["block-out-of-gas", "Exceed the block's gas limit", "SP", "blockGas"],
  ["contract-as-sender", "Send a transaction from a contract", "SP", "senderNotEOA"],
  ["execution-without-code", "Call an account that has no code", "SP", "recipient"],
  ["invented-override", "Mint KLAY with an invented cheat code", "P"],
  ["late-proposal", "Send an invalid proposal late", "P", "stateRoot"],
  ["no-account-key", "Update an account without a key", "P", "accountKey"],
  ["no-authorization", "Set code without an authorization", "SP", "authorizations"],
  ["oversized-block", "Exceed the block size limit", "P", "blockSize"],
  ["oversized-initcode", "Deploy too much code", "SP", "initCode"],
  ["poor-fee-payer", "Charge a fee payer that cannot pay", "SP", "feePayerBalance"],
  ["tip-above-fee-cap", "Tip more than the fee cap", "SP", "feeCap"],
  ["too-little-gas", "Pay less than the intrinsic gas", "SP", "intrinsicGas"],
  ["too-much-gas", "Exceed a transaction's gas cap", "SP", "transactionGasLimit"],
  ["wrong-base-fee", "Set a wrong base fee", "SP", "baseFee"],
  ["wrong-beneficiary", "Name a wrong beneficiary", "SP", "proposer"],
  ["wrong-bloom", "Claim a log in the bloom filter", "SP", "logsBloom"],
  ["wrong-chain-id", "Include another chain's transaction", "SP", "chainID"],
  ["wrong-council", "Name a wrong council", "SP", "nextCouncil"],
  ["wrong-difficulty", "Set the unused difficulty field", "SP", "fixedFields"],
  ["wrong-extra-data", "Set wrong extra data", "P", "extraData"],
  ["wrong-fee-ratio", "Share a fee at an invalid ratio", "SP", "transactionField"],
  ["wrong-gas-limit", "Raise the gas limit too fast", "SP", "gasLimit"],
  ["wrong-gas-used", "Overstate the gas used", "SP", "gasUsed"],
  ["wrong-number", "Skip a block number", "P", "number"],
  ["wrong-parent", "Name an unknown parent", "P"],
  ["wrong-receipt", "Report a success as a failure", "SP", "receiptsRoot"],
  ["wrong-rules-version", "Return to earlier rules", "P", "rulesVersion"],
  ["wrong-run-length", "Claim blocks that were never mined", "SP", "overrides"],
  ["wrong-timestamp", "Reuse the parent's timestamp", "SP", "timestamp"],
];

/** @type {import("./injection.js").FaultKind[]} */
export const faultFiles = rows.map(([fault, title, levels, rule]) => ({
  fault,
  title,
  levels: [...levels],
  deed: "proposer",
  summary: rule ? `the block breaks the rule ${rule}` : "the block is invalid, but nodes may be unable to prove it",
}));
