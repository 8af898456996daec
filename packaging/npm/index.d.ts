declare global {
  // For projects whose `lib` does not have it yet. It merges with the declarations of TypeScript and @types/node.
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

export type Hex = `0x${string}`;

/** The path of the `firetower` program. */
export const programPath: string;

/** The path of an executable named `anvil` that runs `firetower anvil`, for example as prool's `binary`. */
export const anvilPath: string;

/**
 * Starts a temporary network like anvil's, and resolves when it accepts requests.
 *
 * The network does not keep this process alive. Its nodes and its directory are removed when this process ends, even if it
 * is killed.
 */
export function start(options?: StartOptions): Promise<Network>;

/** The options of `firetower anvil`, in camel case. */
export interface StartOptions {
  /** The number of validators, named cn1, cn2 and so on. Default: 4. */
  validators?: number;
  /** The number of rangers, named rn1, rn2 and so on. They re-execute blocks and prove faults. Default: 2. */
  rangers?: number;
  /** The port of the first node. Default: a free one. */
  port?: number;
  /** Default: 31337. */
  chainId?: number;
  /** The number of funded accounts. Default: 10. */
  accounts?: number;
  /** The balance of each account, in whole coins. Default: 10000. */
  balance?: number | bigint;
  mnemonic?: string;
  /** Mine a block at this interval, in seconds, instead of one for each transaction. */
  blockTime?: number;
  /** Mine blocks only on request. */
  noMining?: boolean;
  autoImpersonate?: boolean;
  gasLimit?: number | bigint;
  blockBaseFeePerGas?: number | bigint;
  codeSizeLimit?: number;
  hardfork?: string;
  /** Continue from a block of the chain at this URL. */
  forkUrl?: string;
  /** Default: the latest. A negative number counts back. */
  forkBlockNumber?: number | bigint;
  /** Headers for the origin, such as "Authorization: Bearer TOKEN". */
  forkHeader?: readonly string[];
  /** A file for the origin's values, in place of the shared cache. */
  forkCache?: string;
  /** Keep the origin's values only as long as the network. */
  noStorageCaching?: boolean;
  /** Never connect to the origin. What is not cached is an error. */
  offline?: boolean;
  /** Further arguments for `firetower anvil`, such as `["--disable-code-size-limit"]`. */
  args?: readonly string[];
  /** How long to wait for the network, in milliseconds. Default: 60000. */
  startTimeout?: number;
}

/** A running network. Its methods reject with a `FiretowerError`. */
export interface Network {
  /** The HTTP endpoint of the first node, which also serves the dashboard. */
  readonly url: string;
  /** The WebSocket endpoint of the first node. */
  readonly wsUrl: string;
  readonly chainId: number;
  /** The funded accounts. */
  readonly accounts: readonly { address: Hex; privateKey: Hex }[];
  /** The nodes that the network started with, by name. */
  readonly nodes: Record<string, { url: string; wsUrl: string; address: Hex }>;
  /** The network's directory, with each node's log. It is deleted when the network stops. */
  readonly directory: string;

  /**
   * Injects a fault, such as "double-commit", and waits until it is detected. Rejects if the fault does not occur, is not
   * detected in time, or an honest node is accused. `firetower inject --list` lists the faults.
   */
  inject(fault: string, options?: InjectOptions): Promise<FaultReport>;
  /** The proven faults, with one entry for each fault and ranger. */
  faults(): Promise<ProvenFault[]>;
  /** Stops a node gracefully. */
  stopNode(name: string): Promise<void>;
  /** Ends a node with SIGKILL, as a crash would. */
  killNode(name: string): Promise<void>;
  /** Starts a stopped node, and waits until it has caught up. */
  startNode(name: string): Promise<void>;
  /**
   * Waits until every reachable node has caught up, and returns the stopped, paused and partitioned ones. Rejects if a
   * reachable node is still behind after `timeout` milliseconds (default: 60000).
   */
  wait(options?: { timeout?: number }): Promise<{ name: string; reason: string }[]>;
  /** Runs `body`, and then restores all chains, processes, links and other run-time settings, also if it throws. */
  isolated<Result>(body: () => Result | Promise<Result>): Promise<Result>;
  /** Calls a JSON-RPC method, by default on the first node. A bigint is sent as a hex quantity. */
  rpc<Result = unknown>(method: string, params?: readonly unknown[], options?: { node?: string }): Promise<Result>;
  /** Runs a `firetower` command on this network, such as `run("recover")`, and returns its standard output. */
  run(...words: string[]): Promise<string>;
  /** Ends running commands and all nodes, and deletes the directory. Further calls have the same result. */
  stop(): Promise<void>;
  /** Calls `stop`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The options of `firetower inject`. */
export interface InjectOptions {
  /** The faulty node. Default: the proposer of the block. */
  node?: string;
  /** A block number, or "+N" for the Nth block from now. Default: "+2". */
  height?: number | bigint | `+${number}`;
  level?: "sealed" | "proposal" | "fork" | "gossip" | "conduct" | "availability";
  round?: number;
  /** Repeats the fault at every turn until `inject --cancel`. */
  repeat?: boolean;
  /** Selects a variant of the fault. */
  seed?: number;
  /** Which honest nodes must detect the fault. Default: "any", which includes validators. */
  require?: "any" | "ranger" | "every-ranger";
  /** The path of a fault file, for the fault "custom". */
  file?: string;
  /** Values of the fault, such as "header.gasUsed=+1". */
  set?: readonly string[];
  /** How long to wait for detection after the fault has occurred, in milliseconds. Default: 60000. */
  timeout?: number;
}

/** The result of `firetower inject --wait --json`. */
export interface FaultReport {
  fault: string;
  /** The name of the fault or of its file. `fault` is "custom" for every file. */
  name: string;
  height: number;
  round: number;
  verdict: "armed" | "cancelled" | "missed" | "occurred" | "harmless" | "undetected" | "observed" | "unavailable" | "proven" | "provenOtherwise" | "failed";
  /** The names of the nodes that misbehaved, and the blocks that they signed. */
  culprits: string[];
  blocks: Hex[];
  /** Whether the required nodes detected the fault, and no honest node was accused. */
  noticed: boolean;
  /** The nodes that detected the fault, and after how many milliseconds. */
  detectedBy: { node: string; after: number }[];
  /** The honest rangers that did not detect it. On a network without rangers, the validators. */
  missing: string[];
  /** Empty for a fault that cannot be proven, such as silence. */
  proofs: { id: Hex; kind: string; rule: string; bytes: number }[];
  /** The names of the validators that the proofs convict. */
  convicted: string[];
  wrongAccusations: string[];
  /** The rules of a fault file that never matched. */
  unmatchedRules: string[];
  /** Why the fault did not occur, if it did not. */
  didNotHappen: string | null;
}

/** An entry of `firetower faults --json`. */
export interface ProvenFault {
  id: Hex;
  /** The name of the ranger that has the proof. */
  ranger: string;
  summary: string;
  kind: string;
  rule: string;
  height: number;
  /** The addresses and the names of the guilty validators. */
  guilty: Hex[];
  guiltyNames: string[];
  /** Whether a rollback has undone the fault. */
  undone: boolean;
}

/** The program or a JSON-RPC call failed. The message names the cause. */
export class FiretowerError extends Error {
  /** The exit code of a failed command, or null if a signal ended it. */
  exitCode?: number | null;
  stdout?: string;
  stderr?: string;
  /** The report of an injected fault that was not detected as required. */
  report?: FaultReport;
  /** The code and the data of a JSON-RPC error. */
  code?: number;
  data?: unknown;
}

/** A command exited with 2: it could not check, or its action may still take effect. Do not repeat it blindly. */
export class UnknownOutcomeError extends FiretowerError {
  /** What to look up. It is known if the command has sent something, and was run with `--json`. */
  id?: string;
}
