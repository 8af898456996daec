// What the core and the features add to the dashboard: views, timeline entries, account names, controls and demos.

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {import("./actions.js").Action} Action */
/** @typedef {import("./health.js").Health} Health */

/**
 * An entry of the timeline. One with a state is an incident.
 * @typedef {object} Entry
 * @property {string} id
 * @property {string} kind
 * @property {number} time Seconds since 1970.
 * @property {string} title What happened and who did it.
 * @property {"active" | "resolved" | "harmless"} [state]
 * @property {string} [severity] Of an active incident: "critical", "warning" or "notice".
 * @property {string} [detail] The consequences.
 * @property {{label: string, names: string[]}[]} [parties] Who is involved. The first party is the cause.
 * @property {boolean} [isBlameless] Whether the first party must not be marked as the cause.
 * @property {boolean} [isMinor] Whether it appears only in the timeline once it has ended.
 * @property {string} [advice] What to do. Text in backticks is a command.
 * @property {Action[]} [actions]
 * @property {() => Child} [figure]
 * @property {() => Child} [appendix] Shown below the advice, across the whole card.
 * @property {string} [href]
 * @property {string} [chain] The name of another chain, if it happened there.
 */

/** @typedef {{health: Health, entries: Entry[]}} Situation */

/**
 * @typedef {object} View
 * @property {string} path The first part of its URL.
 * @property {(parts: string[], situation: Situation) => Child} draw Gets the other parts.
 * @property {string} [title] Its name in the navigation, if it is listed there.
 * @property {string} [parent] For a view that is not listed: the path of the one to highlight.
 * @property {() => boolean} [isAvailable]
 * @property {() => boolean} [isInUse] If not, its tab is hidden unless the view is open. Links to it still work.
 */

/**
 * `result` is shown once the action has succeeded, until the next step starts.
 * @typedef {{text: string, href: string, action?: () => Action, result?: string}} DemoStep
 */
/** @typedef {{name: string, title: string, steps: DemoStep[], isFirst?: boolean, isAvailable?: () => boolean}} Demo */

/**
 * @typedef {object} Extension
 * @property {View[]} [views]
 * @property {(health: Health) => Entry[]} [entries]
 * @property {(address: string) => string | undefined} [role] What an account does, such as "solver".
 * @property {() => {address: string, name: string}[]} [accounts] The accounts and contracts of its services.
 * @property {() => {name: string, url: string}[]} [chains] Other chains on which the explorer looks things up.
 * @property {() => string[]} [tokens] Tokens that an account can hold without a Transfer event.
 * @property {(address: string) => Child[][]} [accountFacts] Names and values for the view of an account.
 * @property {(transaction: any) => Child[][]} [transactionFacts] The same for a transaction.
 * @property {() => Child} [picture] A card for the overview of an endpoint that has no nodes to show.
 * @property {() => Child} [controls] A card for the Controls view.
 * @property {Demo} [demo]
 */

/** @type {Extension[]} */
export const extensions = [];

/** @param {Extension} extension */
export function register(extension) {
  extensions.push(extension);
}
