# Chooses a Python and installs pinned packages for it. Sourced by lib.sh, not run.
# The main Python is $FIRETOWER_PYTHON, or `python3`, or else another supported one. Its packages are in .venv.
# A requirements file that needs an older one has the line "# Newest Python: VERSION (REASON)".
# shellcheck shell=bash

# Oldest first, because the oldest has the most packages.
python_versions=(3.11 3.12 3.13 3.14)
python_range="${python_versions[0]} to ${python_versions[*]: -1}"
# What select_python has chosen: the executable, its version, and the virtual environment for its packages.
python='' python_version='' venv=''

# Prints the version and the real executable of a Python command. Fails if it cannot create virtual environments, or
# cannot use CPython's ordinary wheels.
probe_python() {
    "$1" -I -c '
import ensurepip, os, sys, sysconfig, venv
assert sys.implementation.name == "cpython" and not sysconfig.get_config_var("Py_GIL_DISABLED")
print("%d.%d" % sys.version_info[:2], os.path.realpath(sys._base_executable))' 2>/dev/null
}

is_not_newer() { [ "${1#3.}" -le "${2#3.}" ]; }

# try_python COMMAND [NEWEST]: chooses this Python if it is supported, and not newer than NEWEST.
try_python() {
    local found
    found=$(probe_python "$1") && [[ " ${python_versions[*]} " = *" ${found%% *} "* ]] || return 1
    [ -z "${2:-}" ] || is_not_newer "${found%% *}" "$2" || return 1
    python_version=${found%% *} python=${found#* }
}

# search_python [NEWEST]: tries every Python on the PATH. A version manager's inactive shim may hide one that works.
search_python() {
    local command
    while IFS= read -r command; do
        if try_python "$command" "${1:-}" </dev/null; then return; fi
    done < <(type -aP "${python_versions[@]/#/python}" python3)
    return 1
}

find_main_python() {
    venv=.venv
    if [ -n "${FIRETOWER_PYTHON:-}" ]; then
        try_python "$FIRETOWER_PYTHON" ||
            die "FIRETOWER_PYTHON must name Python $python_range with its venv module, found $FIRETOWER_PYTHON"
    else
        try_python python3 || search_python
    fi
}

# Prints the Debian package of a supported Python and its venv module, preferably for `python3`.
packaged_python() {
    local version preferred=()
    for version in "${python_versions[@]}"; do
        [[ $(python3 --version 2>&1) != "Python $version."* ]] || preferred=("$version")
    done
    for version in ${preferred[@]+"${preferred[@]}"} "${python_versions[@]}"; do
        if [[ $(LC_ALL=C apt-cache policy "python$version-venv") = *"Candidate: "[0-9]* ]]; then
            echo "python$version-venv"
            return
        fi
    done
    return 1
}

# Chooses the main Python, and installs one if there is none.
require_python() {
    if find_main_python; then return; fi
    local package problem="Python $python_range is required, with its venv module"
    [ "$(uname -s)" != Darwin ] || die "$problem; run: brew install python@${python_versions[0]}"
    problem+="; install it, and put it on the PATH or name it in FIRETOWER_PYTHON"
    has_command apt-cache || die "$problem"
    # A new container has no package lists.
    package=$(packaged_python) || { as_root apt-get update -qq >&2 && package=$(packaged_python); } || die "$problem"
    install_packages "$package"
    find_main_python || die "$problem"
}

# select_python [FILE...]: chooses a Python that has the packages of all these requirements files. If there is none, it
# exits with the reason and code 77, which the test runner reports as a skip.
select_python() {
    require_python
    local file limit newest=$python_version reason=''
    for file; do
        limit=$(sed -n 's/^# Newest Python: //p' "$file") || die "cannot read $file"
        if [ -n "$limit" ] && ! is_not_newer "$newest" "${limit%% *}"; then
            newest=${limit%% *} reason="$file needs Python ${limit%% *} or older ${limit#* }"
        fi
    done
    [ -n "$reason" ] || return 0
    search_python "$newest" || { say "$reason, and none is on the PATH"; exit 77; }
    venv=.build/python$python_version
}

# For the test runner: prints what select_python chooses, and whether that is what `python3` starts.
describe_python() {
    select_python "$@"
    printf '%s\n' "$python_version" "$python" "$venv"
    if is_python3; then echo yes; else echo no; fi
}

is_python3() { [ "$(probe_python python3)" = "$python_version $python" ]; }

# write_python3 DIRECTORY EXECUTABLE. Through a link in another directory, some Pythons create broken virtual environments.
write_python3() {
    mkdir -p "$1"
    printf '#!/usr/bin/env bash\nexec %q "$@"\n' "$2" >"$1/python3.$$"
    chmod 755 "$1" "$1/python3.$$"
    mv "$1/python3.$$" "$1/python3"
}

# Makes the chosen Python the `python3` of all later commands.
put_python_on_path() {
    if is_python3; then return; fi
    write_python3 ".build/launchers/$python_version" "$python"
    export PATH=$PWD/.build/launchers/$python_version:$PATH
}

# install_requirements EXECUTABLE VENV FILE: installs the file's packages, unless they are there.
install_requirements() {
    local executable=$1 home=$2 file=$3 options=(--quiet --disable-pip-version-check)
    # The packages of all files share the environment, and each file has its own record.
    local record=$home/installed-${file//\//-}
    if [ "$(probe_python "$home/bin/python")" != "$(probe_python "$executable")" ] ||
        ! "$home/bin/python" -c 'import pip.__main__' 2>/dev/null; then
        rm -rf "$home"
        "$executable" -m venv "$home" >&2 || { rm -rf "$home"; die "$executable cannot create $home"; }
    fi
    if cmp -s "$file" "$record"; then return; fi
    # An empty record means that pip did not finish, so a package may lack some of its files.
    [ ! -e "$record" ] || [ -s "$record" ] || options+=(--ignore-installed)
    : >"$record"
    say "installing $file into $home (pip)"
    "$home/bin/python" -m pip install "${options[@]}" -r "$file" >&2 || die "pip cannot install $file"
    cp "$file" "$record"
}
