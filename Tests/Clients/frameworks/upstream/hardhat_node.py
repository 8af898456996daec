#!/usr/bin/env python3
"""Takes the place of `hardhat node`: starts a network like Hardhat, with the settings that Ape wrote to hardhat.config.js."""

import argparse
import os
import pathlib
import re

WEI_PER_ETHER = 10**18


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("task", choices=["node"])
    parser.add_argument("--hostname", required=True)
    parser.add_argument("--port", required=True)
    parser.add_argument("--config", required=True, type=pathlib.Path)
    options = parser.parse_args()
    settings = dict(re.findall(r'^ *(\w+): "?([^"{\n]+)"?,$', options.config.read_text(encoding="utf-8"), re.MULTILINE))
    os.execvp("firetower", [
        "firetower", "anvil", "--like", "hardhat", "--host", options.hostname, "--port", options.port,
        "--hardfork", settings["hardfork"], "--base-fee", settings["initialBaseFeePerGas"],
        "--mnemonic", settings["mnemonic"], "--derivation-path", settings["path"], "--accounts", settings["count"],
        "--balance", str(int(settings["accountsBalance"]) // WEI_PER_ETHER)])


if __name__ == "__main__":
    main()
