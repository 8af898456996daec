// Only compiled: the declarations as an ES module sees them.
import { FiretowerError, anvilPath, start, type Network } from "firetower";

const network: Network = await start({ rangers: 1, balance: 5n, args: ["--disable-code-size-limit"] });
export const privateKey: `0x${string}` = network.accounts[0].privateKey;
export const rule: string = (await network.inject("overspend", { height: "+3" })).proofs[0].rule;
export const height: string = await network.rpc<string>("eth_blockNumber", [], { node: "rn1" });
export const disposed: Promise<void> = network[Symbol.asyncDispose]();
export const binary: string = anvilPath;
export const missing = (error: unknown) => error instanceof FiretowerError && error.report?.missing;

// @ts-expect-error: a misspelled option
await start({ ranger: 1 });
// @ts-expect-error: a timeout is a number
await network.wait({ timeout: "10s" });
