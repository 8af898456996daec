// Lets the explorer decode the calls and events of PlasmaCash.vy.

import { declare } from "./contracts.js";

declare(
  "event Deposited(uint64 indexed coin, address indexed owner, uint256 amount, uint64 start)",
  "event BlockSubmitted(uint64 indexed number, bytes32 root)",
  "event Checkpointed(uint64 indexed coin)",
  "event ExitStarted(uint64 indexed coin, address indexed claimant)",
  "event ExitChallenged(uint64 indexed coin, address indexed challenger)",
  "event ChallengeDismissed(uint64 indexed coin, address indexed challenger)",
  "event EntryRevealed(uint64 indexed coin, uint64 block, bytes entry)",
  "event ExitRefuted(uint64 indexed coin, address indexed claimant, address challenger)",
  "event ExitPaid(uint64 indexed coin, address indexed claimant, uint256 amount)",
  "function deposit(uint64 salt, uint64 start, uint64 count)",
  "function submitBlocks(uint64 first, bytes32[] hashes)",
  "function startExit(uint64 coin, uint64 parent, uint64 received, bytes entries)",
  "function prove(uint64 coin, uint64 first, bytes entries)",
  "function challengeAfter(uint64 coin, uint64 spent, bytes entry)",
  "function challengeBetween(uint64 coin, uint64 spent, bytes entry)",
  "function challengeBefore(uint64 coin, uint64 received, bytes entry)",
  "function respond(uint64 coin, uint64 spent, bytes entry)",
  "function finishExit(uint64 coin)",
  "function withdrawCredit(address recipient)",
);
