#!/bin/sh
# Writes the files that the program embeds, and its commit, as one Swift source. That keeps its date if nothing has changed.
#   embed.sh REPOSITORY OUTPUT_DIRECTORY
# scripts/build.sh and .dockerignore list the top-level directories too.
set -eu

cd "$1"
mkdir -p "$2"
output=$2/RepositoryFiles.swift
draft=$2/.draft-$$
trap 'rm -f "$draft"' EXIT

files=$(find configs contracts samples Sources -name '.*' -prune -o -type f -print)
commit=$(sh Plugins/EmbedFiles/commit.sh)
{
    echo "let repositoryCommit: String = \"$commit\""
    echo 'let repositoryFiles: [(path: String, text: String)] = ['
    printf '%s\n' "$files" | LC_ALL=C sort | while IFS= read -r file; do
        case $file in
        configs/*.* | Sources/Process/Page/Files/* | Sources/Features/*/Dashboard/*) ;;
        Sources/*) continue ;;
        # Running a sample leaves other files beside its sources, such as bytecode caches and databases.
        *.c | *.cpp | *.h | *.hex | *.py | *.rs | *.swift | *.vy | *.yml) ;;
        *) continue ;;
        esac
        printf '    ("%s", #"""\n' "$file"
        cat "$file"
        printf '\n"""#),\n'
    done
    echo ']'
} >"$draft"
cmp -s "$draft" "$output" || mv "$draft" "$output"
