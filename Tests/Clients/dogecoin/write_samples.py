#!/usr/bin/env python3
"""Writes the files of `firetower example dogecoin` into samples/dogecoin."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.doge_samples import FOLDER, files

if __name__ == "__main__":
    for file, text in files().items():
        (FOLDER / file).write_text(text, encoding="utf-8")
