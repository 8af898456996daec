"""Compares two recordings. All rules about what may vary are here, so a changed rule needs no new recording.

An item is reduced to facts, each a key path with a value, or with the value's form if it varies between runs.
"""

import difflib
import json
import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any

# These patterns are searched in an item's name: "SECTION | STAGE | REQUEST".
# Even the hashes and the long data of these items are the same in every run.
EXACT: list[str] = [r"^errors \| \w+ refuses ", r"declaration of|openapi|council_contracts"]
# These depend on timing or on random keys. Their lists count as sets, and their numbers and sentences only by form.
SHAPED: list[str] = [
    r"^(children|shards|channels|plasma|court|economy|lab) ",
    r"^node \| (?!healthy|start)",
    r"^node .*(notification|council_(cert|pos|round|scores)|[sS]tatus|explain|[hH]ealth\b|ConsensusInfo)",
    r"_getProof|_executionWitness",
    r"^follow \| finding|debug_getBalances|_waitFor|^(fork|gateway) .*\| status",
]
# These patterns are searched in "NAME @ KEY PATH".
# Values that count only by their form, also if they are booleans or words.
VARYING: list[str] = [
    r"@ .*([tT]ime(stamp)?(FoS)?|[sS]econds|At|\.pid|[pP]ort)$",
    r"_(getGenesisTime|increaseTime|setTime|snapshot|new\w*Filter) .*@ .result$|\.forkId$",
    r"^channels \| routes \| bob POST .*\.(pending|withdrawn|deposit)$",
    r"^economy .*contributions.*\.amount$",
]
# Parts that a run may or may not have. They are compared if both recordings have them.
OCCASIONAL: list[str] = [
    r"\.(missing\w*|lastSealMissed|lastUnheard)(\[\])?$",
]
# Values that count even in an item of SHAPED.
STABLE: re.Pattern[str] = re.compile(
    r"\.(amount|deposit|partnerDeposit|withdrawn|locked|owned|fee|reward|stake|bond|chainId|challengePeriod|decimals"
    r"|output|steps|quorum|token|wrappedToken|contract|sender|recipient|delay|jitter|loss|exitCode)$"
)
WORDING: re.Pattern[str] = re.compile(r"(\.result(\[\d*\])?)?(\.error(\.data)?)\.message|\.message")
MASKS: dict[str, str] = {
    r"(127\.0\.0\.1|localhost):(?!(8|9|10)5\d\d\b|2[123]00\d\b)\d+": r"\1:<port>",
    r"<directory>/firetower-[\w-]+": "<temporary>",
    r"\b\d+\.\d+ s\b|\d+ s ago|just now": "<time>",
}
FILE_MASKS: dict[str, str] = {
    r'("(?:decisionKey|publicKey|genesisHash|identity|council)"\s*:\s*"0x|GENESIS_HASH=0x)[0-9a-f]+': r"\1<random>",
    r'("(?:account|relayKey)" : "0x)[0-9a-f]{64}': r"\1<random>",
    r'0x[0-9a-f]{40}(",\s*"role" : "ranger")': r"<random>\1",
    r'(?m)^(\s*"?0x)[0-9a-f]{64}(?=(",?)?$)': r"\1<random>",
    r'("(?:hash|signer|stateRoot|timestamp)" : ")\d+': r"\1<of the origin>",
    r'("parameters"\s*:\s*"0x)[0-9a-f]{64,}': r"\1<random>",
    r'("(?:basePort|api|link|pid|port)"\s*:\s*)(?!8545\b|21000\b)\d+': r"\1<number>",
    r'("(?:timestampMilliseconds|clockOffset|genesis_timestamp)"\s*:\s*"?)-?(?!1700000000)\d+': r"\1<time>",
}
FORMS: dict[str, str] = {
    r"0x[0-9a-f]{40}|<address of [^>]*>": "address",
    r"0x[0-9a-fA-F]{40}|<checksummed address of [^>]*>": "checksummed address",
    r"0x[0-9a-f]{60,}": "long hex",
    r"0x(0|[1-9a-f][0-9a-f]*)|0x[0-9a-f]{16}|0x[0-9a-f]{8}": "hex quantity",
    r"0x[0-9a-f]*": "hex data",
    r"-?\d+": "decimal string",
    r"(cn|rn|hub)\d+": "node name",
}
LINES_SHOWN: int = 12


def load(directory: Path) -> dict[str, Any]:
    return {path.stem: json.loads(path.read_text(encoding="utf-8")) for path in sorted(directory.glob("*.json"))}


def matches(patterns: list[str], text: str) -> bool:
    return any(re.search(pattern, text) for pattern in patterns)


def masked(text: str, masks: dict[str, str]) -> str:
    for pattern, replacement in masks.items():
        text = re.sub(pattern, replacement, text)
    return text


def file_lines(text: str) -> list[str]:
    """A ranger's account is random, and so is its place in a genesis. Such accounts are only counted."""
    account = r'\s*"0x[0-9a-f]{40}" : \{\s*"balance" : "10{21}"\s*\}'
    text, first = re.subn(f"{account},", "", text)
    text, last = re.subn(f",{account}", "", text)
    return [*masked(text, MASKS | FILE_MASKS).split("\n"), f"{first + last} accounts of rangers"]


def form(value: Any) -> str:
    if isinstance(value, str):
        return next((name for pattern, name in FORMS.items() if re.fullmatch(pattern, value)), "text")
    return "null" if value is None else "boolean" if isinstance(value, bool) else "number"


def leaves(value: Any, path: str, is_shaped: bool) -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        yield path, {}
        for key, item in value.items():
            is_random = form(key) == "long hex" or (is_shaped and form(key) != "text")
            yield from leaves(item, f"{path}.<{form(key)}>" if is_random else f"{path}.{key}", is_shaped)
    elif isinstance(value, list):
        yield path, []
        for index, item in enumerate(value):
            yield from leaves(item, f"{path}[{'' if is_shaped else index}]", is_shaped)
    else:
        yield path, value


def facts(name: str, item: dict[str, Any]) -> dict[str, set[str]]:
    is_exact = matches(EXACT, name)
    is_shaped = not is_exact and matches(SHAPED, name)
    found: dict[str, set[str]] = defaultdict(set)
    for path, value in leaves({key: item[key] for key in item.keys() - {"text", "seconds"}}, "", is_shaped):
        text = masked(json.dumps(value, ensure_ascii=False), MASKS)
        is_word = re.fullmatch(r'true|false|"[A-Za-z][A-Za-z._-]*(-\d+)?"|""', text)
        is_stable = is_word or not path.startswith(".result") or ".error." in path or STABLE.search(path)
        if isinstance(value, dict | list):
            text = type(value).__name__
        elif matches(VARYING, f"{name} @ {path}") or (is_shaped and not is_stable):
            text = f"<{form(value)}>"
        elif not is_exact:
            text = re.sub(r"0x[0-9a-f]{60,}|0x[0-9a-f]+…[0-9a-f]*|(?<=[ (])0x[0-9a-f]{8}\b", "<long hex>", text)
        if is_shaped and WORDING.fullmatch(path):
            text = re.sub(r"\b\d[\w.,]*", "<number>", text)
        found[path].add(text)
    return found


def differences(name: str, old: dict[str, Any], new: dict[str, Any]) -> Iterator[tuple[bool, str]]:
    """Each line of the report, and whether it is only about an error's wording."""
    texts = [file_lines(item.get("text", "")) for item in (old, new)]
    for line in list(difflib.unified_diff(*texts, n=0))[2:]:
        if not line.startswith("@@"):
            yield False, line
    before, after = facts(name, old), facts(name, new)
    for path in sorted(before.keys() | after.keys()):
        was, now = before.get(path, set()), after.get(path, set())
        if was == now or (matches(OCCASIONAL, f"{name} @ {path}") and (was & now or not was or not now)):
            continue
        sides = (", ".join(sorted(side))[:300] or "absent" for side in (was, now))
        yield bool(was and now and WORDING.fullmatch(path)), f"{path}: {'  ->  '.join(sides)}"


def report(title: str, groups: dict[tuple[str, ...], list[str]]) -> None:
    print(f"== {title}: {sum(map(len, groups.values()))} items")
    for lines, names in groups.items():
        print(names[0][:240] + (f" (and {len(names) - 1} more)" if names[1:] else ""))
        for line in lines[:LINES_SHOWN]:
            print(f"    {line[:700]}")
        if lines[LINES_SHOWN:]:
            print(f"    … and {len(lines) - LINES_SHOWN} more lines")


def compare(old_directory: Path, new_directory: Path) -> int:
    old, new = load(old_directory), load(new_directory)
    if not new or new.keys() - old.keys():
        raise SystemExit(f"{new_directory} is empty, or has sections that {old_directory} lacks")
    behavior: dict[tuple[str, ...], list[str]] = defaultdict(list)
    wording: dict[tuple[str, ...], list[str]] = defaultdict(list)
    for section in new:
        before, after = old[section]["items"], new[section]["items"]
        for problem in sorted(set(new[section]["problems"]) - set(old[section]["problems"])):
            behavior[(problem,)].append(section)
        for key in before | after:
            name = f"{section} | {key}"
            if key not in before or key not in after:
                behavior[(f"only in the {'old' if key in before else 'new'} recording of {section}",)].append(name)
            elif before[key] != after[key]:
                found = list(differences(name, before[key], after[key]))
                if any(not is_wording for is_wording, _ in found):
                    behavior[tuple(line for _, line in found)].append(name)
                elif found:
                    wording[tuple(line for _, line in found)].append(name)
    report("Differences", behavior)
    report("Differences only in the wording of errors", wording)
    print(f"Compared {sum(len(each['items']) for each in new.values())} items of: {', '.join(new)}")
    if skipped := sorted(old.keys() - new.keys()):
        print(f"Not compared: {', '.join(skipped)}")
    return 1 if behavior else 2 if wording else 0
