// The Economy view: stakes and rewards over time, and slashing.

import { load, whenLoaded } from "./cache.js";
import { eventEntries } from "./chain-events.js";
import { sparkline, tile } from "./charts.js";
import { readContract, systemAddress, systemContracts } from "./contracts.js";
import { card, columns, comparison, el, heading, hint, link, svg, table } from "./dom.js";
import { register } from "./extensions.js";
import { faults } from "./faults.js";
import { grouped, hex, klay, list, listWithVerb, number, pebPerKlay, plural, range, unique } from "./format.js";
import { chainLog } from "./logs.js";
import { accountLink, blockLink, nodeLink, nodeName, partyName } from "./names.js";
import { network } from "./network.js";
import { call, tryCall } from "./rpc.js";

const stakeSamples = 30;
const epochsMax = 12;
const paymentsMax = 8;
const refreshSeconds = 2;

export const isAvailable = () => "economy" in network.modules;

/**
 * By field of economy_contributions.
 * @type {Record<string, {title: string, reason: (payment: any) => string}>}
 */
const groups = {
  operators: {
    title: "Node operators",
    reason: ({ sealed, proposed }) => `${plural(number(sealed), "sampled block")} signed, ${number(proposed)} proposed`,
  },
  services: {
    title: "Services",
    reason: ({ users, service, reason }) =>
      plural(number(users), "user") + (service ? ` of ${partyName(service)}` : "") + (reason ? `; ${reason}` : ""),
  },
  investors: { title: "Stakers", reason: () => "their stakes" },
  rangers: {
    title: "Rangers",
    reason: ({ answers, finds }) =>
      number(answers) + number(finds)
        ? `${plural(number(answers), "question")} answered, ${plural(number(finds), "fault")} reported`
        : "missed a drill",
  },
};

/** @param {Record<string, any>} fields @returns {Partial<import("./extensions.js").Entry>} */
function slashing({ finder, height, guilty, lost, toFinder }) {
  /** @type {string[]} */
  const names = guilty.map(nodeName);
  const removed = guilty.filter((/** @type {string} */ node) => !network.council.has(node)).map(nodeName);
  const fault = [...faults.values()].find(
    (one) => number(one.height) === number(height) && one.guilty.includes(guilty[0]),
  );
  return {
    kind: "slashing",
    state: "resolved",
    href: fault ? `#/faults/${fault.id}` : "#/economy",
    title: `${listWithVerb(names, "was", "were")} slashed ${klay(lost, 2)} for a fault at height ${grouped(height)}`,
    detail:
      `${partyName(finder)} submitted the fault proof.` +
      (removed.length ? ` ${listWithVerb(removed)} no longer in the council.` : ""),
    parties: [
      { label: "Slashed", names },
      { label: "Reported by", names: [partyName(finder)] },
    ],
    advice: removed.length ? "Nothing. To readmit a validator with a new stake, click it." : undefined,
    figure: () =>
      comparison(
        { label: "Stake lost", value: klay(lost, 2), tone: "wrong" },
        { label: `Paid to ${partyName(finder)}`, value: klay(toFinder, 2) },
      ),
  };
}

/** The stakes in whole KLAY at evenly spaced heights, by validator. */
async function readStakeHistory() {
  const head = network.height;
  const heights = unique(range(0, stakeSamples).map((index) => Math.round((head * index) / (stakeSamples - 1))));
  const samples = (await Promise.all(heights.map((height) => tryCall("klay_getStakingInfo", hex(height))))).filter(
    Boolean,
  );
  /** @type {string[]} */
  const validators = unique(samples.flatMap((sample) => sample.councilNodeAddrs));
  return new Map(
    validators.map((node) => [
      node,
      samples.map((sample) => number(sample.councilStakingAmounts[sample.councilNodeAddrs.indexOf(node)])),
    ]),
  );
}

/** @param {any[]} members */
function drawStakes(members) {
  const history = load("stakes", readStakeHistory, network.height, 2 * refreshSeconds).value ?? new Map();
  const top = Math.max(1, ...[...history.values()].flat());
  const rows = unique([...history.keys(), ...members.map(({ node }) => node)]).map((node) => {
    const member = members.find((one) => one.node === node);
    const amounts = member
      ? [member.staking, member.unstaking, member.balance].map((peb) => klay(peb, 2))
      : ["not in the council", "", ""];
    return [nodeLink(node), ...amounts, sparkline(history.get(node) ?? [], top)];
  });
  return card("stakes", "Stakes", table(["Validator", "Staked", "Unbonding", "Balance", "Stake since genesis"], rows));
}

function drawSlashing() {
  const rows = [...chainLog.named(systemAddress("Rangers"), "Convicted")]
    .reverse()
    .map(({ height, transaction, fields }) => [
      link(`#/tx/${transaction}`, list(fields.guilty.map(nodeName))),
      klay(fields.lost, 2),
      partyName(fields.finder),
      klay(fields.toFinder, 2),
      blockLink(height),
    ]);
  return card(
    "slashing",
    "Slashing",
    table(
      ["Validator", "Lost", "Reporter", "Reward", "Block"],
      rows,
      "None recently. A validator that is proven faulty loses its stake, and the reporter receives a share.",
    ),
  );
}

/** The approved services, with their use in the current epoch. */
async function readPartners() {
  const [council, contributions] = [systemAddress("Council") ?? "", systemAddress("Contributions") ?? ""];
  /** @type {string[][]} */
  const [services, payees] = await readContract(council, "partners()", "address[], address[]");
  return Promise.all(
    services.map(async (service, index) => {
      const [, users] = await readContract(contributions, "service(address)", "address, uint64, uint256", service);
      return { service, payee: payees[index], users };
    }),
  );
}

const drawPartners = () =>
  systemContracts.get(systemAddress("Council") ?? "")?.abi.some(({ name }) => name === "partners") &&
  card(
    "partners",
    "Service partners",
    whenLoaded(load("partners", readPartners, network.height, refreshSeconds), (partners) =>
      table(
        ["Contract", "Payee", "Users in this epoch"],
        partners.map(({ service, payee, users }) => [accountLink(service), accountLink(payee), grouped(users)]),
        "None. To approve a contract, run: firetower vote poc.addpartner CONTRACT",
      ),
    ),
  );

/**
 * Stakers are paid in the staking contract, so there is no list of them.
 * @param {any} epoch @param {string} key
 */
const paidTo = (epoch, key) =>
  key === "investors"
    ? BigInt(epoch[key].pot)
    : epoch[key].payments.reduce(
        (/** @type {bigint} */ sum, /** @type {any} */ { amount }) => sum + BigInt(amount),
        0n,
      );

/**
 * A stacked bar for each epoch.
 * @param {any[]} epochs
 */
function drawPayoutChart(epochs) {
  const [width, height, step] = [600, 150, 600 / epochsMax];
  const amounts = epochs.map((epoch) =>
    Object.keys(groups).map((key) => Number(paidTo(epoch, key)) / Number(pebPerKlay)),
  );
  /** @param {number[]} values */
  const sum = (values) => values.reduce((total, value) => total + value, 0);
  const scale = (height - 20) / Math.max(1e-9, ...amounts.map(sum));
  const bars = epochs.map((epoch, index) =>
    svg(
      "a",
      { href: `#/economy/${number(epoch.epoch)}` },
      amounts[index].map((amount, group) =>
        svg(
          "rect",
          {
            class: `series-${group}`,
            x: index * step + 6,
            width: step - 12,
            height: amount * scale,
            y: height - sum(amounts[index].slice(0, group + 1)) * scale,
          },
          svg("title", {}, `${Object.values(groups)[group].title}: ${amount.toFixed(2)} KLAY`),
        ),
      ),
      svg(
        "text",
        { x: (index + 0.5) * step, y: height - sum(amounts[index]) * scale - 9 },
        grouped(Math.round(sum(amounts[index]))),
      ),
      svg("text", { x: (index + 0.5) * step, y: height + 12 }, `#${number(epoch.epoch)}`),
    ),
  );
  return [
    svg(
      "svg",
      { class: "bars", viewBox: `0 0 ${width} ${height + 22}`, role: "group", "aria-label": "KLAY paid in each epoch" },
      bars,
    ),
    el(
      "ul",
      { class: "legend" },
      Object.values(groups).map(({ title }, group) => el("li", {}, el("i", { class: `key series-${group}` }), title)),
    ),
  ];
}

/** @param {any} epoch */
const drawPayments = (epoch) =>
  table(
    ["Group", "Recipient", "Reason", "Amount"],
    Object.entries(groups).flatMap(([key, { title, reason }]) => {
      if (key === "investors") return [[title, "all", reason(null), klay(paidTo(epoch, key), 2)]];
      const sorted = [...epoch[key].payments].sort((one, other) => Number(BigInt(other.amount) - BigInt(one.amount)));
      // Each service has a reason of its own.
      const shown = key === "services" ? sorted.length : paymentsMax;
      const others = { [key]: { payments: sorted.slice(shown) } };
      return [
        ...sorted
          .slice(0, shown)
          .map((payment) => [title, accountLink(payment.account), reason(payment), klay(payment.amount, 2)]),
        ...(sorted.length > shown
          ? [[title, plural(sorted.length - shown, "other"), "", klay(paidTo(others, key), 2)]]
          : []),
      ];
    }),
  );

/** @param {number} current @param {string} [selected] */
function drawRewards(current, selected = "") {
  if (!current) return card("payouts", "Rewards", hint("The first rewards are paid when epoch 0 ends."));
  /** @param {number} epoch */
  const read = (epoch) => call("economy_contributions", hex(epoch));
  const count = Math.min(current, epochsMax);
  const shown = /^\d{1,15}$/.test(selected) ? Math.min(Number(selected), current - 1) : current - 1;
  const recent = load(
    "payouts",
    async () => (await Promise.all(range(current - count, count).map(read))).filter(Boolean),
    current,
  );
  return columns(
    card("payouts", ["Rewards by epoch", el("small", {}, "in KLAY")], whenLoaded(recent, drawPayoutChart)),
    card(
      "payments",
      `Rewards for epoch ${shown}`,
      whenLoaded(
        load(`payments ${selected}`, () => read(shown), shown),
        (epoch) => epoch && drawPayments(epoch),
      ),
    ),
  );
}

/** @param {string[]} parts */
const drawEconomy = ([epoch]) => [
  heading(
    "Economy",
    "Validators stake KLAY and lose it if a fault is proven. Each epoch pays operators, services, stakers and rangers.",
  ),
  whenLoaded(
    load("economy", () => call("economy_status"), network.height, refreshSeconds),
    (status) => [
      el(
        "div",
        { class: "tiles" },
        tile("supply", "Total supply", klay(status.supply, 0), `${klay(status.minted, 0)} minted`),
        tile("staked", "Staked", klay(status.totalStaking, 0), `by ${plural(status.members.length, "validator")}`),
        tile("burned", "Burned", klay(status.burnt, 2), "since genesis"),
        tile("epoch", "Epoch", grouped(number(status.epoch)), `pays out at block ${grouped(number(status.lastBlock))}`),
      ),
      columns(drawStakes(status.members), drawSlashing()),
      // An epoch is paid in its last block, at which a chain that mines on request can stay for long.
      drawRewards(number(status.epoch) + Number(network.height >= number(status.lastBlock)), epoch),
      drawPartners(),
    ],
  ),
];

register({
  views: [{ path: "economy", title: "Economy", draw: drawEconomy, isAvailable }],
  entries: () => [
    ...eventEntries(systemAddress("Rangers"), "Convicted", slashing),
    ...eventEntries(
      systemAddress("Council"),
      "PartnerAdded",
      ({ service }) => `The council approved ${partyName(service)} as a service partner`,
    ),
    ...eventEntries(
      systemAddress("Council"),
      "PartnerRemoved",
      ({ service }) => `The council removed the service partner ${partyName(service)}`,
    ),
    ...eventEntries(
      systemAddress("Rangers"),
      "DrillFlagged",
      ({ ranger }) => `${partyName(ranger)} flagged the block of a drill`,
    ),
    ...eventEntries(
      systemAddress("Staking"),
      "DelegateKaia",
      ({ node, from, value }) => `${partyName(from)} staked ${klay(value, 2)} with ${nodeName(node)}`,
    ),
  ],
});
