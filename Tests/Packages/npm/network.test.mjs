// What a test does with a network. Tests/Packages/npm.py runs this file in a project that has installed the package.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { after, before, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { FiretowerError, programPath, start } from "firetower";

const require = createRequire(`${process.cwd()}/`);

test("the package has no dependencies, and require gives what import gives", () => {
  assert.deepEqual(readdirSync("node_modules").filter((name) => !name.startsWith(".")), ["firetower"]);
  assert.equal(require("firetower").start, start);
});

test("the package installs the command firetower, and does not hide Foundry's anvil", () => {
  assert.deepEqual(readdirSync("node_modules/.bin"), ["firetower"]);
  assert.match(execFileSync("node_modules/.bin/firetower", ["--version"], { encoding: "utf8" }), /^\d+\.\d+\.\d+/);
});

describe("a network with the default options", () => {
  let network;
  before(async () => (network = await start()));
  after(() => network.stop());

  test("looks like anvil, and mines a transfer", async () => {
    assert.equal(network.chainId, 31337);
    assert.notEqual(new URL(network.url).port, "8545");
    assert.match(network.wsUrl, /^ws:\/\/127\.0\.0\.1:\d+$/);
    assert.deepEqual(Object.keys(network.nodes), ["cn1", "cn2", "cn3", "cn4", "rn1", "rn2"]);
    assert.equal(network.accounts.length, 10);
    assert.deepEqual(network.accounts[0], {
      address: "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266",
      privateKey: "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80",
    });
    const to = `0x${"77".repeat(20)}`;
    await network.rpc("eth_sendTransaction", [{ from: network.accounts[0].address, to, value: 255n }]);
    assert.deepEqual(await network.wait(), []);
    assert.equal(await network.rpc("eth_getBalance", [to, "latest"], { node: "rn2" }), "0xff");
  });

  test("restores the chain, nodes and settings after an isolated test, also one that throws", async () => {
    const account = `0x${"78".repeat(20)}`;
    const body = async () => {
      await network.rpc("anvil_setBalance", [account, 5n]);
      await network.rpc("evm_setAutomine", [false]);
      await network.killNode("cn1");
      throw new RangeError("the test has failed");
    };
    await assert.rejects(network.isolated(body), RangeError);
    const read = () => Promise.all([network.rpc("eth_getBalance", [account, "latest"]), network.rpc("anvil_getAutomine")]);
    assert.deepEqual(await network.isolated(read), ["0x0", true]);
  });

  test("continues without a node, which catches up later", async () => {
    for (const end of [network.stopNode, network.killNode]) {
      await end("cn2");
      await network.rpc("evm_mine");
      assert.deepEqual((await network.wait()).map(({ name }) => name), ["cn2"]);
      await assert.rejects(network.rpc("eth_blockNumber", [], { node: "cn2" }), /eth_blockNumber: .* does not answer/);
      await network.startNode("cn2");
      assert.equal(await network.rpc("eth_blockNumber", [], { node: "cn2" }), await network.rpc("eth_blockNumber"));
    }
  });

  test("names the cause of each error", async () => {
    await assert.rejects(network.inject("double-comit"), /did you mean double-commit/);
    await assert.rejects(network.stopNode("cn9"), (error) => error instanceof FiretowerError && /cn9/.test(error.stderr));
    await assert.rejects(network.rpc("eth_nothing"), { code: -32601, message: /^eth_nothing: / });
    await assert.rejects(network.rpc("eth_chainId", [], { node: "cn9" }), /expected one of cn1, .* found cn9/);
    await assert.rejects(network.wait({ timeout: "10s" }), /timeout: expected a positive number of milliseconds/);
  });

  test("rejects a wait that times out", async () => {
    // A delay of more than 4 s would count as a partition, for which nothing waits.
    await network.run("delay", "rn2", "3s");
    const height = await network.rpc("eth_blockNumber");
    const mined = network.rpc("evm_mine");
    try {
      while ((await network.rpc("eth_blockNumber")) === height) await sleep(20);
      await assert.rejects(network.wait({ timeout: 100 }), { exitCode: 2, stderr: /rn2/ });
    } finally {
      await network.run("heal");
      await mined;
    }
  });

  test("rejects a fault that a required ranger misses", async () => {
    await network.stopNode("rn2");
    await assert.rejects(network.inject("double-commit", { node: "cn4", require: "every-ranger", timeout: 3000 }), (error) => {
      assert.match(error.message, /not detected by .*rn2 \(timeout: 3000 ms\)/);
      return error.report.noticed === false;
    });
    await network.startNode("rn2");
  });

  test("proves an injected fault, and the proof verifies offline", async () => {
    const report = await network.inject("wrong-state-root", { node: "cn3", require: "every-ranger" });
    assert.deepEqual(report.detectedBy.map(({ node }) => node).sort(), ["rn1", "rn2"]);
    assert.ok(report.convicted.includes("cn3"));
    const [{ id, rule }] = report.proofs;
    const fault = (await network.faults()).find((fault) => fault.id === id);
    assert.equal(fault.rule, rule);
    assert.equal(fault.height, report.height);
    assert.ok(fault.guilty.includes(network.nodes.cn3.address));
    assert.ok(readFileSync(`${network.directory}/${fault.ranger}/log`).length > 0);

    await network.run("faults", "save", id, "fault.proof");
    const words = ["verify-fault", "fault.proof", "--genesis", `${network.directory}/genesis.json`];
    assert.match(execFileSync(programPath, words, { encoding: "utf8" }), /proven: /);
  });
});
