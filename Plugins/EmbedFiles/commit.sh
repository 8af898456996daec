#!/bin/sh
# Prints the commit of the checkout in the current directory, with ".dirty" if the program's sources differ from it.
# Prints nothing if the commit is unknown. An unpacked archive may be inside another project's repository.
[ -e .git ] && commit=$(git rev-parse --quiet --verify --short=8 HEAD 2>/dev/null) || exit 0
changes=$(git --no-optional-locks status --porcelain -- Package.swift Plugins Sources configs contracts samples) || exit
echo "$commit${changes:+.dirty}"
