// The Explorer view: the latest blocks and transactions, one block, and the user's ABIs.

import { drawBlockStrip } from "./block-strip.js";
import { lastBusyBlock } from "./blocks.js";
import { load, notFound, whenLoaded } from "./cache.js";
import { addUserAbi, removeUserAbi, systemContracts, userAbis } from "./contracts.js";
import { card, chip, columns, copyable, el, facts, heading, link, separated, table } from "./dom.js";
import { redraw } from "./events.js";
import { register } from "./extensions.js";
import { dateTime, grouped, hex, isHash, klay, messageOf, number, plural, range, unique } from "./format.js";
import { drawExplanation } from "./height-explanation.js";
import { accountLink, fullAccount, nodeLink, serviceAccounts } from "./names.js";
import { isRejected, network } from "./network.js";
import { call, tryCall } from "./rpc.js";
import { transactionTable, withDetails } from "./transaction.js";

const latestMax = 10;
/** How far eth_feeHistory looks back for blocks with transactions. */
const searchedBlocksMax = 1024;
const pageSize = 25;
/** Only a whole block lists its overrides, and one with more transactions than this is too large to load for them. */
const hashesMax = 3_000;
const listedAccountsMax = 20;
const abiBytesMax = 4_000_000;

/** The latest transactions, even if many empty blocks have followed them. */
async function readLatestTransactions() {
  const { oldestBlock, gasUsedRatio } = await call("eth_feeHistory", hex(searchedBlocksMax), "latest", []);
  const heights = range(number(oldestBlock), gasUsedRatio.length)
    .filter((_, index) => gasUsedRatio[index])
    .reverse();
  /** @type {any[]} */
  const found = [];
  for (const height of heights.slice(0, latestMax)) {
    const count = number(await call("eth_getBlockTransactionCountByNumber", hex(height)));
    const wanted = Math.min(count, latestMax - found.length);
    found.push(...(await readTransactions(height, range(count - wanted, wanted).reverse())));
    if (found.length >= latestMax) break;
  }
  return found;
}

/** @param {number} height @param {number[]} positions */
async function readTransactions(height, positions) {
  const found = await Promise.all(
    positions.map((position) => call("eth_getTransactionByBlockNumberAndIndex", hex(height), hex(position))),
  );
  return Promise.all(found.filter(Boolean).map((transaction) => withDetails(transaction)));
}

let abiProblem = "";

/** @param {FileList | null} files */
async function addAbiFiles(files) {
  abiProblem = "";
  for (const file of [...(files ?? [])]) {
    try {
      if (file.size > abiBytesMax) throw new Error(`expected at most ${grouped(abiBytesMax)} bytes`);
      addUserAbi(file.name, await file.text());
    } catch (error) {
      abiProblem = `${file.name} was not added: ${messageOf(error)}`;
    }
  }
  redraw();
}

// An ABI can be dropped on any view, such as that of the transaction which it decodes.
addEventListener("dragover", (event) => event.preventDefault());
addEventListener("drop", (event) => {
  if (!event.dataTransfer?.files.length) return;
  event.preventDefault();
  addAbiFiles(event.dataTransfer.files).then(() => abiProblem && (location.hash = "#/explorer"));
});

const drawAbis = () =>
  card(
    "abis",
    "Your ABIs",
    el(
      "label",
      { class: "drop" },
      el(
        "span",
        {},
        "Drop an ABI or a compiler's artifact on any view to decode its calls, " +
          "events and errors. It stays in this browser.",
      ),
      el("input", {
        id: "abi-file",
        type: "file",
        accept: ".json,.abi",
        multiple: true,
        onchange: (event) => addAbiFiles(event.target.files),
      }),
    ),
    abiProblem && el("p", { class: "error", role: "alert" }, abiProblem),
    userAbis.size > 0 &&
      table(
        ["File", "Entries", ""],
        [...userAbis].map(([name, abi]) => [
          name,
          abi.length,
          el("button", { class: "quiet", onclick: () => removeUserAbi(name) }, "Remove"),
        ]),
      ),
  );

const serviceAddresses = () => unique(serviceAccounts().map(({ address }) => address));

function drawHome() {
  const services = serviceAddresses();
  const accounts = network.accounts.slice(0, listedAccountsMax);
  const balances = load(
    "balances",
    () => Promise.all(accounts.map((at) => call("eth_getBalance", at, "latest"))),
    network.height,
    3,
  );
  return [
    heading("Explorer"),
    drawBlockStrip("block"),
    card(
      "latest",
      "Latest transactions",
      whenLoaded(load("latest", readLatestTransactions, lastBusyBlock(), 2), transactionTable),
    ),
    columns(
      card(
        "accounts",
        "Development accounts",
        whenLoaded(balances, (values) =>
          table(
            ["Account", "Balance", "Address"],
            accounts.map((at, index) => [accountLink(at), klay(values[index] ?? 0n), copyable(at)]),
            "The accounts are locked.",
          ),
        ),
      ),
      el(
        "div",
        { class: "view" },
        drawAbis(),
        systemContracts.size > 0 &&
          card("contracts", "System contracts", el("p", {}, separated([...systemContracts.keys()].map(accountLink)))),
        services.length > 0 && card("services", "Services", el("p", {}, separated(services.map(accountLink)))),
      ),
    ),
  ];
}

/** @param {string} argument A number or a hash. @param {number} page */
async function readBlock(argument, page) {
  const header = isHash(argument)
    ? await call("eth_getHeaderByHash", argument)
    : /^\d{1,15}$/.test(argument)
      ? await call("eth_getHeaderByNumber", hex(argument))
      : null;
  if (!header) return null;
  const [count, certificate, verdict] = await Promise.all([
    call("eth_getBlockTransactionCountByHash", header.hash),
    tryCall("council_certificate", header.number),
    network.firstHeight && number(header.number) <= network.firstHeight ? null : tryCall("ranger_verdict", header.number),
  ]);
  const positions = range(page * pageSize, Math.min(pageSize, number(count) - page * pageSize));
  return {
    header,
    count: number(count),
    certificate,
    verdict,
    overrides: number(count) > hashesMax ? null : (await call("eth_getBlockByHash", header.hash, false))?.overrides,
    transactions: await readTransactions(number(header.number), positions),
  };
}

/** @param {string[]} parts */
function drawBlock([argument = "", pageText]) {
  const page = /^\d{1,6}$/.test(pageText) ? Math.max(0, Number(pageText) - 1) : 0;
  const entry = load(`block ${argument} ${page}`, () => readBlock(argument, page), network.height >= Number(argument));
  return whenLoaded(entry, (block) => {
    if (!block) {
      return [
        notFound("Block not found", `The latest block of this node is ${grouped(network.height)}.`),
        /^\d{1,15}$/.test(argument) && drawExplanation(Number(argument)),
      ];
    }
    const { header, count, certificate, verdict, transactions } = block;
    const height = number(header.number);
    return [
      heading([`Block ${grouped(height)} `, isRejected(height) && chip("critical", "✕ rejected by honest nodes")]),
      el(
        "nav",
        { class: "pager", "aria-label": "Blocks" },
        height > 0 && link(`#/block/${height - 1}`, "← Previous"),
        height < network.height && link(`#/block/${height + 1}`, "Next →"),
        certificate && link(`#/consensus/${height}`, "Sequence diagram"),
      ),
      card(
        "block",
        "Header",
        facts([
          ["Timestamp", dateTime(header.timestamp)],
          ["Hash", copyable(header.hash)],
          ["Parent hash", height > 0 && copyable(header.parentHash, `#/block/${height - 1}`)],
          ["Proposer", certificate?.proposer && nodeLink(certificate.proposer)],
          ["Reward address", fullAccount(header.miner)],
          [
            "Signed by",
            certificate &&
              el(
                "span",
                { id: "signers" },
                separated(certificate.seals.map((/** @type {any} */ seal) => nodeLink(seal.validator))),
              ),
          ],
          [
            "This node's verdict",
            verdict && (verdict.verdict === "valid" ? "valid" : `${verdict.verdict}: ${verdict.explanation}`),
          ],
          ["Gas used", `${grouped(number(header.gasUsed))} of ${grouped(number(header.gasLimit))}`],
          ["Base fee", `${grouped(BigInt(header.baseFeePerGas ?? 0))} peb`],
          ["Cheat codes", block.overrides?.map(drawOverride)],
        ]),
      ),
      drawExplanation(height),
      card(
        "transactions",
        plural(count, "transaction"),
        transactionTable(transactions),
        el(
          "nav",
          { class: "pager", "aria-label": "Pages" },
          page > 0 && link(`#/block/${height}/${page}`, "← Earlier"),
          count > (page + 1) * pageSize && link(`#/block/${height}/${page + 2}`, "Later →"),
        ),
      ),
    ];
  });
}

register({
  views: [
    { path: "explorer", title: "Explorer", draw: drawHome },
    { path: "block", parent: "explorer", draw: drawBlock },
  ],
});

/** @param {{kind: string, address?: string, slot?: string, value?: string}} override */
function drawOverride({ kind, address, slot, value }) {
  const target = address ? [" of ", accountLink(address), slot ? `, slot ${slot}` : ""] : [];
  return el("div", { "data-override": kind }, kind, ...target, value && kind !== "code" ? `: ${value}` : "");
}
