// Runs Firetower networks for tests. index.d.ts documents the interface.
// This is CommonJS, so that one file serves both `import` and `require`.
"use strict";

const { spawn } = require("node:child_process");
const { readFileSync } = require("node:fs");

/** @typedef {import("./index").Network} Network */
/** @typedef {{ code: number | null, signal: string | null, stdout: string, stderr: string }} Outcome */

const programPath = `${__dirname}/bin/firetower`;
const anvilPath = `${__dirname}/bin/anvil`;

// In milliseconds. It is longer than a node waits for a block.
const DEFAULT_TIMEOUT = 60_000;
// A longer delay makes setTimeout fire at once.
const TIMEOUT_MAX = 2 ** 31 - 1;

// The exit code of a check that could not be made, or of an action that may still take effect.
const UNKNOWN = 2;

const SECRET_OPTION = /^(-f|--fork-url|--rpc-url|--fork-header)$/;

// The shell becomes the program. It leaves a subshell that sends SIGTERM to their process group when the standard input
// closes. Unlike an exit handler, this also works if Node.js is killed or a worker thread is terminated.
const GUARD = `
exec 3<&0
(read -r _ <&3; kill 0) >/dev/null 2>&1 &
exec "$@" </dev/null 3<&-
`;

class FiretowerError extends Error {
  /** @param {string} message @param {object} [details] */
  constructor(message, details) {
    super(message.trimEnd());
    Object.assign(this, { name: "FiretowerError" }, details);
  }
}

class UnknownOutcomeError extends FiretowerError {
  /** @param {string} message @param {object} [details] */
  constructor(message, details) {
    super(message, { ...details, name: "UnknownOutcomeError" });
  }
}

/**
 * Starts the program. It ends after `child.stdin.destroy()`, or when this process ends.
 * @param {string[]} words
 */
function launch(words) {
  // Detached, so that Ctrl-C reaches only the test runner, whose teardown may still need the network.
  const child = spawn("/bin/sh", ["-c", GUARD, "firetower", programPath, ...words], { detached: true });
  const output = { stdout: "", stderr: "" };
  /** @type {Promise<Outcome>} */
  const ended = new Promise((resolve, reject) => {
    child.on("error", (cause) => reject(new FiretowerError(`cannot run ${programPath}: ${cause.message}`, { cause })));
    child.on("close", (code, signal) => resolve({ code, signal, ...output }));
  });
  child.stdout.setEncoding("utf8").on("data", (text) => (output.stdout += text));
  child.stderr.setEncoding("utf8").on("data", (text) => (output.stderr += text));
  return { child, output, ended };
}

/** @param {string[]} words @param {Outcome} outcome */
function failure(words, { code, signal, stdout, stderr }) {
  const end = signal ? `was ended by ${signal}` : `exited with code ${code}`;
  // The URL and the headers of a fork's origin may hold keys, and test reports are often public.
  const command = words
    .map((word, index) => (SECRET_OPTION.test(words[index - 1]) ? "…" : word))
    .map((word) => (SECRET_OPTION.test(word.split("=")[0]) ? word.replace(/=.*/s, "=…") : word));
  const message = `firetower ${command.join(" ")} ${end}:\n${stdout}${stderr}`;
  if (code !== UNKNOWN) return new FiretowerError(message, { exitCode: code, stdout, stderr });
  const document = words.includes("--json") && stdout.startsWith("{") ? JSON.parse(stdout) : {};
  return new UnknownOutcomeError(message, { exitCode: code, stdout, stderr, id: document.outcome === "unknown" ? document.id : undefined });
}

/**
 * The promise's value, or undefined after the timeout.
 * @template T @param {number} timeout @param {Promise<T>} promise @returns {Promise<T | undefined>}
 */
function within(timeout, promise) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(undefined), timeout);
    promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/**
 * Turns `{ chainId: 5, noMining: true }` into `--chain-id 5 --no-mining`. The program validates names and values.
 * @param {object} options
 */
function flags(options) {
  return Object.entries(options).flatMap(([key, values]) => {
    const flag = `--${key.replace(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`)}`;
    const given = [values].flat().filter((value) => value != null && value !== false);
    return given.flatMap((value) => (value === true ? [flag] : [flag, String(value)]));
  });
}

/** @param {string} name @param {number} timeout */
function checkTimeout(name, timeout) {
  if (typeof timeout === "number" && timeout > 0) return Math.min(Math.ceil(timeout), TIMEOUT_MAX);
  throw new FiretowerError(`${name}: expected a positive number of milliseconds, found ${timeout}`);
}

/**
 * Ends the program, and kills it if it does not react. Its own watchdog then removes the network.
 * @param {ReturnType<typeof launch>} launched
 */
async function terminate({ child, ended }) {
  child.stdin.destroy();
  const outcome = await within(DEFAULT_TIMEOUT, ended);
  if (outcome) return outcome;
  child.kill("SIGKILL");
  const { stdout, stderr } = await ended;
  return { code: null, signal: `SIGKILL, because it did not stop within ${DEFAULT_TIMEOUT} ms`, stdout, stderr };
}

/** @type {typeof import("./index").start} */
async function start({ port = 0, args = [], startTimeout = DEFAULT_TIMEOUT, ...options } = {}) {
  const timeout = checkTimeout("startTimeout", startTimeout);
  // The program would never see `exact: false`.
  if ("exact" in options) throw new FiretowerError("unknown option exact: for free transactions, set blockBaseFeePerGas to 0");
  // The output is never shown, and these options would suppress the line that reports readiness.
  const words = ["anvil", ...flags({ port, ...options }), ...args].filter((word) => !/^(-q|--quiet|--silent)$/.test(word));
  const anvil = launch(words);
  const { child, output } = anvil;
  const listening = new Promise((resolve) => {
    child.stdout.on("data", () => /^Listening on /m.test(output.stdout) && resolve(true));
  });
  try {
    const exited = anvil.ended.then((outcome) => Promise.reject(failure(words, outcome)));
    if (!(await within(timeout, Promise.race([listening, exited])))) {
      throw new FiretowerError(`the network did not start within ${timeout} ms (startTimeout)\n${output.stderr}`);
    }
    const network = connect(anvil, words);
    // A network that a test forgot to stop must not keep the test process alive.
    for (const handle of [child, child.stdin, child.stdout, child.stderr]) handle.unref();
    return network;
  } catch (error) {
    await terminate(anvil);
    throw error;
  }
}

/**
 * Reads `.env` in the directory that the banner names, in a shell's quoting.
 * @param {string} banner
 */
function describe(banner) {
  const word = banner.match(/ status --dir (.+)$/m)?.[1];
  if (!word) throw new FiretowerError(`firetower anvil did not print its directory:\n${banner}`);
  const directory = word.replace(/'([^']*)'|\\(')/g, "$1$2");
  const environment = readFileSync(`${directory}/.env`, "utf8");
  const facts = Object.fromEntries([...environment.matchAll(/^(\w+)="?(.*?)"?$/gm)].map((match) => match.slice(1)));
  /** @type {Network["nodes"]} */
  const nodes = {};
  for (const name of `${facts.COUNCIL} ${facts.RANGERS}`.trim().split(" ")) {
    const [url, wsUrl, address] = ["RPC_URL", "WS_URL", "ADDRESS"].map((key) => facts[`${name.toUpperCase()}_${key}`]);
    nodes[name] = { url, wsUrl, address };
  }
  const accounts = Object.keys(facts)
    .filter((key) => key.startsWith("ACCOUNT_"))
    .map((key) => ({ address: facts[key], privateKey: facts[key.replace("ACCOUNT", "PRIVATE_KEY")] }));
  const token = facts.FIRETOWER_RPC_TOKEN;
  return { url: facts.RPC_URL, wsUrl: facts.WS_URL, chainId: Number(facts.CHAIN_ID), accounts, nodes, directory, token };
}

/** @param {import("./index").FaultReport} report @param {number} timeout */
function whyUnexpected(report, timeout) {
  if (report.didNotHappen) return `the fault did not occur: ${report.didNotHappen}`;
  if ("outcome" in report) return "the required nodes have not validated its block, or a proof could not be read";
  if (report.wrongAccusations.length > 0) return `honest nodes were accused: ${report.wrongAccusations.join(", ")}`;
  if (report.unmatchedRules.length > 0) return `these rules never matched: ${report.unmatchedRules.join(", ")}`;
  if (report.noticed) return "the fault was detected, but its file expects that nobody is accused";
  if (report.verdict === "harmless") return "the edit was harmless: the block is valid";
  if (report.verdict === "failed") return "the colluders failed, and the chain continues";
  if (report.verdict === "provenOtherwise") return "the fault was proven, but not as expected";
  return `the fault was not detected by ${report.missing.join(", ")} (timeout: ${timeout} ms)`;
}

/** @param {string} url @param {string} method @param {readonly unknown[]} params @param {string | undefined} token */
async function call(url, method, params, token) {
  const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }, (_, value) =>
    typeof value === "bigint" ? `0x${value.toString(16)}` : value,
  );
  // Node.js 18 has AbortSignal.timeout, but the types of TypeScript 4.8 do not.
  const signal = /** @type {any} */ (AbortSignal).timeout(DEFAULT_TIMEOUT);
  const headers = { "content-type": "application/json", ...(token ? { authorization: `Bearer ${token}` } : {}) };
  const { result, error } = await fetch(url, { method: "POST", headers, body, signal })
    .then((response) => response.json())
    .catch((cause) => {
      throw new FiretowerError(`${method}: ${url} does not answer: ${(cause.cause ?? cause).message}`, { cause });
    });
  if (error) throw new FiretowerError(`${method}: ${error.message}`, { code: error.code, data: error.data });
  return result;
}

/** @param {ReturnType<typeof launch>} anvil @param {string[]} anvilWords @returns {Network} */
function connect(anvil, anvilWords) {
  const { token, ...facts } = describe(anvil.output.stdout);
  /** @type {Set<ReturnType<typeof launch>>} */
  const commands = new Set();
  /** @type {Promise<void> | undefined} */
  let stopping;

  /** @param {string[]} words */
  async function run(...words) {
    if (stopping) throw new FiretowerError(`firetower ${words.join(" ")}: the network was stopped`);
    // Whatever follows `--` belongs to another program.
    const end = words.includes("--") ? words.indexOf("--") : words.length;
    const command = launch([...words.slice(0, end), "--dir", facts.directory, ...words.slice(end)]);
    commands.add(command);
    const outcome = await command.ended.finally(() => commands.delete(command));
    if (stopping) throw new FiretowerError(`firetower ${words.join(" ")}: the network was stopped`);
    if (outcome.code !== 0) throw failure(words, outcome);
    return outcome.stdout;
  }

  async function shutDown() {
    await Promise.all([...commands].map(terminate));
    const outcome = await terminate(anvil);
    if (outcome.code !== 0) throw failure(anvilWords, { ...outcome, stdout: "" });
  }

  const stop = () => (stopping = stopping ?? shutDown());
  return {
    ...facts,
    run,
    stop,
    [Symbol.asyncDispose]: stop,
    stopNode: async (name) => void (await run("stop", name)),
    killNode: async (name) => void (await run("kill", name)),
    startNode: async (name) => void (await run("start", name)),
    faults: async () => JSON.parse(await run("faults", "list", "--json")),
    async wait({ timeout = DEFAULT_TIMEOUT } = {}) {
      return JSON.parse(await run("wait", "--json", "--timeout", `${checkTimeout("timeout", timeout)}ms`)).absent;
    },
    async isolated(body) {
      const savepoint = await call(facts.url, "testnet_savepoint", [], token);
      try {
        return await body();
      } finally {
        await run("restore-savepoint", savepoint);
      }
    },
    async inject(fault, { timeout = DEFAULT_TIMEOUT, ...options } = {}) {
      const wait = `${checkTimeout("timeout", timeout)}ms`;
      const text = await run("inject", fault, "--json", "--wait", wait, ...flags(options)).catch((error) => {
        if (![1, UNKNOWN].includes(error.exitCode) || !error.stdout) throw error;
        const report = JSON.parse(error.stdout);
        const Failure = error.exitCode === UNKNOWN ? UnknownOutcomeError : FiretowerError;
        throw new Failure(`inject ${fault}: ${whyUnexpected(report, timeout)}`, { exitCode: error.exitCode, report });
      });
      return JSON.parse(text);
    },
    async rpc(method, params = [], { node } = {}) {
      if (stopping) throw new FiretowerError(`${method}: the network was stopped`);
      const url = node === undefined ? facts.url : facts.nodes[node]?.url;
      if (!url) throw new FiretowerError(`node: expected one of ${Object.keys(facts.nodes).join(", ")}, found ${node}`);
      return call(url, method, params, token);
    },
  };
}

module.exports = { start, programPath, anvilPath, FiretowerError, UnknownOutcomeError };
