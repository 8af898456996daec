// The gateway's view: its faults, its nodes, and the requests that it has disturbed.

import { card, chip, code, columns, heading, hint, table } from "./dom.js";
import { afterEachPoll } from "./events.js";
import { register } from "./extensions.js";
import { grouped, now, plural } from "./format.js";
import { network } from "./network.js";
import { call } from "./rpc.js";

/** @typedef {{name: string, height: ?number, isServing: boolean, hasStopped: boolean}} Upstream */
/** @typedef {{milliseconds: number, fault: string, method: string, at: number, parameters: string, effect: string}} Entry */

/** Outside its view, the page asks only this often. */
const idleSeconds = 5;

/** @type {?{url: string, seed: string, faults: string[], requests: number, disturbed: number, upstreams: Upstream[], recent: Entry[]}} */
let gateway = null;
let readAt = 0;

const isAvailable = () => gateway !== null;

afterEachPoll(async () => {
  if (!("gateway" in network.modules) || (!location.hash.startsWith("#/gateway") && now() - readAt < idleSeconds)) return;
  readAt = now();
  // The page reports a node that does not respond by itself.
  gateway = await call("gateway_status").catch(() => gateway);
});

/** @param {Upstream} upstream */
function stateOf({ height, isServing, hasStopped }) {
  if (hasStopped) return chip("warning", isServing ? "serving, stopped at a fault" : "stopped at a fault");
  if (isServing) return chip("healthy", "serving");
  return height === null ? chip("warning", "not responding") : "standby";
}

function drawGateway() {
  const title = heading("Gateway", "One JSON-RPC address in front of the nodes, with the faults of a real provider.");
  if (!gateway) return [title, hint("No gateway is running. Start one with ", code("firetower gateway"), ".")];
  const { url, seed, faults, requests, disturbed, upstreams, recent } = gateway;
  return [
    title,
    hint(code(url), ` has had ${plural(requests, "request")}, and has injected ${plural(disturbed, "fault")}.`),
    columns(
      card(
        "gateway-faults",
        "Faults",
        table(
          [`With seed ${seed}`],
          faults.map((line) => [code(line)]),
          "None: it is a good provider.",
        ),
      ),
      card(
        "gateway-upstreams",
        "Nodes",
        table(
          ["Node", "Height", "State"],
          upstreams.map((one) => [one.name, one.height === null ? "" : grouped(one.height), stateOf(one)]),
        ),
      ),
    ),
    card(
      "gateway-log",
      "Disturbed requests",
      table(
        ["Time", "Fault", "Request", "Effect"],
        [...recent].reverse().map(({ milliseconds, fault, method, at, parameters, effect }) => [
          `${(milliseconds / 1000).toFixed(3)} s`,
          chip("warning", fault),
          at ? [`${method} #${at} `, parameters && code(parameters)] : "on demand",
          effect,
        ]),
        "No request was disturbed.",
      ),
    ),
  ];
}

register({ views: [{ path: "gateway", title: "Gateway", draw: drawGateway, isAvailable }] });
