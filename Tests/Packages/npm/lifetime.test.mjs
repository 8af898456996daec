// How networks start and end. Tests/Packages/npm.py runs this file with an empty directory of its own as $TMPDIR.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { createServer } from "node:net";
import { basename } from "node:path";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { anvilPath, programPath, start } from "firetower";

const SMALL = { validators: 1, rangers: 0 };
const START = `require("firetower").start(${JSON.stringify(SMALL)})`;
const FOREVER = "setInterval(() => {}, 1000);";

const directories = () => readdirSync(process.env.TMPDIR).filter((name) => name.startsWith("firetower-"));

/** The command lines that name the installed program. They include the shells that guard it. */
function processes() {
  return readdirSync("/proc").filter(Number).flatMap((id) => {
    try {
      const line = readFileSync(`/proc/${id}/cmdline`, "utf8");
      return line.includes(programPath) ? [line.replaceAll("\0", " ")] : [];
    } catch {
      return []; // The process has just ended.
    }
  });
}

async function until(condition) {
  for (const end = Date.now() + 30_000; !condition() && Date.now() < end; ) await sleep(50);
}

function script(t, code) {
  const child = spawn(process.execPath, ["-e", code], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => child.kill("SIGKILL"));
  return child;
}

afterEach(async () => {
  const leftovers = () => [...processes(), ...directories()];
  await until(() => leftovers().length === 0);
  assert.deepEqual(leftovers(), []);
});

test("networks that start at the same time get their own ports and options", async () => {
  const networks = await Promise.all([1, 2, 3].map((chainId) => start({ ...SMALL, chainId, noMining: true, silent: true })));
  assert.deepEqual(await Promise.all(networks.map((network) => network.rpc("eth_chainId"))), ["0x1", "0x2", "0x3"]);
  assert.ok(processes().length >= 3);
  await Promise.all(networks.map((network) => network.stop()));
  assert.deepEqual(directories(), []);
});

test("disposal stops the network and the commands that still run", async () => {
  const network = await start(SMALL);
  const watching = assert.rejects(network.run("logs", "--follow"), /the network was stopped/);
  await network[Symbol.asyncDispose]();
  assert.ok(!existsSync(network.directory));
  await watching;
  await network.stop();
  await assert.rejects(network.wait(), /the network was stopped/);
  await assert.rejects(network.rpc("eth_chainId"), /the network was stopped/);
});

test("a start that fails names the cause", async (t) => {
  await assert.rejects(start({ validators: 0 }), { exitCode: 64, message: /--validators: expected 1 to 100, found 0/ });
  await assert.rejects(start({ ranger: 1 }), /--ranger\b/);
  await assert.rejects(start({ exact: false }), /unknown option exact/);
  const server = createServer().listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const { port } = server.address();
  await assert.rejects(start({ ...SMALL, port }), { stderr: new RegExp(`${port}`) });
});

test("a fork continues its origin, and no error shows the origin's key", async () => {
  const origin = await start(SMALL);
  await origin.rpc("anvil_mine", [3]);
  const options = { ...SMALL, forkUrl: origin.url, noStorageCaching: true };
  const fork = await start({ ...options, forkBlockNumber: -1 });
  assert.equal(await fork.rpc("eth_blockNumber"), "0x2");
  const failing = start({ ...options, forkUrl: `${origin.url}/?key=s3cr3tk3y`, forkHeader: ["X-Key: s3cr3tk3y"], forkBlockNumber: 9 });
  await assert.rejects(failing, (error) => error.exitCode === 1 && !error.message.includes("s3cr3tk3y"));
  await Promise.all([fork.stop(), origin.stop()]);
});

test("a start that times out is an error", async () => {
  for (const startTimeout of [1, 30]) await assert.rejects(start({ startTimeout }), /did not start within \d+ ms/);
});

test("stop reports that the program was killed", async () => {
  const network = await start(SMALL);
  process.kill(Number(basename(network.directory).match(/^firetower-anvil-(\d+)-/)[1]), "SIGKILL");
  await assert.rejects(network.stop(), /was ended by SIGKILL/);
});

test("a process that awaits nothing but stop runs to its end", { timeout: 60_000 }, async (t) => {
  const child = script(t, `process.exitCode = 1; ${START}.then((network) => network.stop()).then(() => (process.exitCode = 0))`);
  assert.deepEqual(await once(child, "exit"), [0, null]);
});

test("a process that forgets to stop its network still exits", { timeout: 60_000 }, async (t) => {
  assert.deepEqual(await once(script(t, START), "exit"), [0, null]);
});

test("a network and its commands end with a process that is killed", { timeout: 60_000 }, async (t) => {
  const child = script(t, `${START}.then((network) => { network.run("logs", "--follow"); console.log("ready"); })`);
  await once(child.stdout, "data");
  child.kill("SIGKILL");
});

test("a network ends with a process that is killed during the start", async (t) => {
  const child = script(t, FOREVER + START);
  await until(() => directories().length > 0);
  assert.equal(directories().length, 1);
  child.kill("SIGKILL");
});

test("a network ends with its worker thread", async () => {
  const code = `${FOREVER} ${START}.then(() => require("node:worker_threads").parentPort.postMessage("ready"))`;
  const worker = new Worker(code, { eval: true });
  await once(worker, "message");
  await worker.terminate();
});

test("anvilPath works for a launcher that reads the output and ends anvil with SIGKILL, as prool does", async (t) => {
  assert.equal(basename(anvilPath), "anvil");
  const child = spawn(anvilPath, ["--port", "0", "--validators", "1", "--rangers", "0"]);
  t.after(() => child.kill("SIGKILL"));
  let [stdout, stderr] = ["", ""];
  child.stdout.on("data", (text) => (stdout += text));
  child.stderr.on("data", (text) => (stderr += text));
  await until(() => stderr || stdout.includes("Listening on"));
  assert.equal(stderr, "");
  assert.match(stdout, /Listening on 127\.0\.0\.1:\d+/);
  child.kill("SIGKILL");
});
