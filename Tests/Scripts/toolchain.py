#!/usr/bin/env python3
"""How scripts/swift.sh gets a toolchain onto a machine that has none, from a server on this machine.

The toolchain is a stand-in of the same shape: a `swift` that knows its version, and some bytes that take a while.
"""

import gzip
import http.server
import io
import os
import pathlib
import subprocess
import tarfile
import tempfile
import threading
import time
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
VERSION = "99.0.1"
ARCHIVE = f"/swift-{VERSION}-release/debian12/swift-{VERSION}-RELEASE/swift-{VERSION}-RELEASE-debian12.tar.gz"
KEYS = "/keys/all-keys.asc"
SWIFT = f'#!/bin/sh\necho "Swift version {VERSION} (swift-{VERSION}-RELEASE)"\n'
# Called as `swiftc SOURCE -o PROGRAM`.
SWIFTC = '#!/bin/sh\necho "echo 9" >"$3" && chmod +x "$3"\n'


class Server(http.server.ThreadingHTTPServer):
    """Serves what `files` has by path, and remembers what was asked."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.files = {}
        self.ranges = True
        self.cut_after = None
        self.delay = 0
        self.encodings = {}
        self.asked = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """Clients go away in the middle; whether that does harm is what the tests look at."""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_HEAD(self):
        self.answer()

    def do_GET(self):
        self.answer()

    def log_message(self, *_):
        pass

    def answer(self):
        start = 0
        wanted = self.headers.get("Range")
        content = self.server.files.get(self.path)
        if self.command == "GET":
            self.server.asked.append((self.path, wanted))
        if content is None:
            self.send_error(404)
            return
        if wanted and self.server.ranges:
            start = int(wanted.removeprefix("bytes=").split("-")[0])
            self.send_response(206)
            self.send_header("Content-Range", f"bytes {start}-{len(content) - 1}/{len(content)}")
        else:
            self.send_response(200)
        if self.path in self.server.encodings:
            self.send_header("Content-Encoding", self.server.encodings[self.path])
        self.send_header("Content-Length", str(len(content) - start))
        self.end_headers()
        if self.command == "HEAD":
            return
        time.sleep(self.server.delay)
        rest = content[start:]
        if self.path == ARCHIVE and self.server.cut_after is not None:
            rest, self.server.cut_after, self.close_connection = rest[: self.server.cut_after], None, True
        self.wfile.write(rest)


class Signer:
    """A key that was made for this run; `options` are gpg's."""

    def __init__(self, name, *options, expires="never"):
        self.home, self.options = tempfile.TemporaryDirectory(), options
        self.gpg("--passphrase", "", "--quick-gen-key", name, "ed25519", "sign", expires)
        listed = self.gpg("--with-colons", "--list-keys").decode()
        self.fingerprint = next(line.split(":")[9] for line in listed.splitlines() if line.startswith("fpr"))
        self.public = self.gpg("--armor", "--export")

    def gpg(self, *arguments, data=None):
        command = ["gpg", "--homedir", self.home.name, "--batch", "--quiet", *self.options, *arguments]
        return subprocess.run(command, input=data, capture_output=True, check=True).stdout

    def sign(self, data):
        return self.gpg("--detach-sign", "--output", "-", data=data)

    def close(self):
        # It would wait for more to sign.
        subprocess.run(["gpgconf", "--homedir", self.home.name, "--kill", "gpg-agent"], check=True)
        self.home.cleanup()


def packed(swift=SWIFT, swiftc=SWIFTC):
    """An archive with these two scripts, beside 3 MB that do not pack."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz") as tar:
        scripts = [("bin/swift", swift.encode(), 0o755), ("bin/swiftc", swiftc.encode(), 0o755)]
        for name, content, mode in [*scripts, ("lib/filling", os.urandom(3_000_000), 0o644)]:
            member = tarfile.TarInfo(f"swift-{VERSION}-RELEASE-debian12/usr/{name}")
            member.size, member.mode = len(content), mode
            tar.addfile(member, io.BytesIO(content))
    return archive.getvalue()


class Toolchain(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.signer, cls.stranger = Signer("releases"), Signer("somebody")
        cls.archive = packed()
        cls.signature = cls.signer.sign(cls.archive)

    @classmethod
    def tearDownClass(cls):
        cls.signer.close()
        cls.stranger.close()

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.home = pathlib.Path(folder.name)
        self.installed = self.home / "firetower" / f"swift-{VERSION}"
        self.part = self.home / "firetower" / f"swift-{VERSION}.tar.gz"
        (self.home / "os-release").write_text('ID=debian\nVERSION_ID="12"\n')
        self.getconf, self.kernel, self.machine = "echo glibc 2.36", "Linux", "x86_64"
        self.server = Server()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        keys = self.stranger.public + self.signer.public
        self.server.files = {ARCHIVE: self.archive, ARCHIVE + ".sig": self.signature, KEYS: keys}

    def start(self, then="swift --version", first="require_swift", **variables):
        """A first command on a machine whose own Swift is too old, unless `install` has replaced it."""
        script = f"""
            set -euo pipefail
            . scripts/lib.sh
            swift_wanted=99.0 swift_release={VERSION} swift_signing_key={self.signer.fingerprint}
            os_release={self.home}/os-release
            uname() {{ if [ "$1" = -m ]; then echo {self.machine}; else echo {self.kernel}; fi; }}
            getconf() {{ {self.getconf}; }}
            export PKG_CONFIG_PATH={self.home}
            missing_toolchain_packages() {{ :; }}
            {first}
            {then}
        """
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        environment |= {"PATH": f"{self.home}/bin:{os.environ['PATH']}", "FIRETOWER_USE_INSTALLED_SWIFT": ""} | variables
        environment["XDG_DATA_HOME"] = str(self.home)
        environment["FIRETOWER_SWIFT_SERVER"] = f"http://127.0.0.1:{self.server.server_port}"
        return subprocess.Popen(
            ["bash", "-c", script], cwd=REPOSITORY, env=environment, text=True, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE)

    def finish(self, run):
        output, errors = run.communicate(timeout=60)
        return run.returncode, output, errors

    def expect_installed(self, run):
        code, output, errors = self.finish(run)
        self.assertEqual((code, output), (0, f"Swift version {VERSION} (swift-{VERSION}-RELEASE)\n"), errors)
        self.assertEqual(sorted(path.name for path in self.part.parent.iterdir()), ["lock", f"swift-{VERSION}"])
        return errors

    def expect_refused(self, run, reason):
        code, output, errors = self.finish(run)
        self.assertEqual((code, output), (1, ""), errors)
        self.assertIn(reason, errors)
        self.assertFalse(self.installed.exists())
        return errors

    def fetched(self):
        return [wanted for path, wanted in self.server.asked if path == ARCHIVE]

    def test_the_first_command_fetches_it_and_the_second_finds_it(self):
        errors = self.expect_installed(self.start())
        self.assertIn(f"(4 MB) into {self.installed}", errors)
        self.expect_installed(self.start())
        self.assertEqual(self.fetched(), [None])

    def install(self, version):
        (self.home / "bin").mkdir(exist_ok=True)
        (self.home / "bin/swift").write_text(SWIFT.replace(VERSION, version))
        (self.home / "bin/swift").chmod(0o755)

    def expect_own_swift(self, run, version, is_untested=True):
        code, output, errors = self.finish(run)
        self.assertEqual((code, output), (0, SWIFT.replace(VERSION, version).split('"')[1] + "\n"), errors)
        self.assertEqual(version in errors and VERSION in errors, is_untested, errors)
        self.assertFalse(self.installed.exists())

    def test_an_installed_toolchain_of_the_tested_release_needs_no_download(self):
        self.install(VERSION)
        self.expect_own_swift(self.start(), VERSION, is_untested=False)
        self.assertEqual(self.server.asked, [])

    def test_the_tested_release_is_preferred_to_any_other_installed_one(self):
        for version in ("99.1", "99.0.10", "99.0", "100.0-dev"):
            self.install(version)
            self.expect_installed(self.start())
        self.assertEqual(self.fetched(), [None])

    def test_the_installed_toolchain_is_used_if_the_download_fails(self):
        self.install("99.1")
        self.server.files[ARCHIVE + ".sig"] = self.stranger.sign(self.archive)
        self.expect_own_swift(self.start(), "99.1")
        del self.server.files[ARCHIVE]
        self.expect_own_swift(self.start(), "99.1")

    def test_no_package_is_installed_for_a_download_that_cannot_start(self):
        self.install("99.1")
        del self.server.files[ARCHIVE]
        first = "missing_toolchain_packages() { echo gpg; }; install_packages() { echo installed; }; require_swift"
        self.expect_own_swift(self.start(first=first), "99.1")

    def test_a_script_and_those_that_it_starts_try_the_download_once(self):
        self.install("99.1")
        self.server.files[ARCHIVE + ".sig"] = self.stranger.sign(self.archive)
        inner = f". scripts/lib.sh; swift_wanted=99.0 swift_release={VERSION} os_release={self.home}/os-release; require_swift"
        self.expect_own_swift(self.start(f"require_swift; bash -c '{inner}; swift --version'"), "99.1")
        self.assertEqual(self.fetched(), [None])

    def test_the_installed_toolchain_is_used_on_request_and_on_macos(self):
        self.install("99.1")
        self.expect_own_swift(self.start(FIRETOWER_USE_INSTALLED_SWIFT="1"), "99.1")
        self.kernel = "Darwin"
        self.expect_own_swift(self.start(), "99.1")
        self.install("98.9")
        self.expect_refused(self.start(), "99.0")
        self.assertEqual(self.server.asked, [])

    def test_an_unsupported_system_is_refused_before_any_package_is_installed(self):
        first = "firetower_missing_packages() { echo git; }; install_packages() { echo installed; }; install_libraries"
        self.assertEqual(self.finish(self.start("", first))[:2], (0, "installed\n"))
        self.install("99.1")
        for system in [
            ("Linux", "riscv64", "echo glibc 2.41"), ("Linux", "x86_64", "false"), ("Linux", "x86_64", "echo glibc 2.31"),
            ("FreeBSD", "amd64", "false"), ("MINGW64_NT-10.0", "x86_64", "false"),
        ]:
            self.kernel, self.machine, self.getconf = system
            self.expect_refused(self.start("", first), f"{self.kernel} on {self.machine}")

    def test_another_linux_is_accepted_if_the_user_has_installed_everything(self):
        self.machine = "riscv64"
        self.install("99.1")
        self.expect_own_swift(self.start(first="firetower_missing_packages() { :; }; prepare"), "99.1")

    def test_two_first_commands_at_once_fetch_it_once(self):
        self.server.delay = 0.5
        runs = [self.start(), self.start()]
        for run in runs:
            self.expect_installed(run)
        self.assertEqual(self.fetched(), [None])

    def test_a_broken_connection_is_continued(self):
        self.server.cut_after = 1_000_000
        self.expect_installed(self.start())
        self.assertEqual(self.fetched(), [None, "bytes=1000000-"])

    def test_what_an_interrupted_run_has_left_is_continued(self):
        self.part.parent.mkdir()
        self.part.write_bytes(self.archive[:2_000_000])
        unfinished = self.installed.with_suffix(self.installed.suffix + ".new") / "usr" / "bin"
        unfinished.mkdir(parents=True)
        (unfinished / "swift").write_text("half of it")
        self.expect_installed(self.start())
        self.assertEqual(self.fetched(), ["bytes=2000000-"])

    def test_a_server_that_cannot_continue_is_asked_for_all_of_it(self):
        self.server.ranges = False
        self.part.parent.mkdir()
        self.part.write_bytes(self.archive[:2_000_000])
        self.expect_installed(self.start())
        self.assertEqual(self.fetched()[-1], None)

    def test_a_damaged_beginning_is_fetched_anew(self):
        self.part.parent.mkdir()
        self.part.write_bytes(bytes(2_000_000))
        self.assertIn("damaged", self.expect_installed(self.start()))
        self.assertEqual(self.fetched(), ["bytes=2000000-", None])

    def test_what_somebody_else_has_signed_is_refused(self):
        self.server.files[ARCHIVE + ".sig"] = self.stranger.sign(self.archive)
        self.expect_refused(self.start(), "not signed with Swift's release key")

    def test_what_was_changed_after_signing_is_refused(self):
        self.server.files[ARCHIVE] = self.archive[:-1] + bytes([self.archive[-1] ^ 1])
        self.expect_refused(self.start(), "not signed with Swift's release key")

    def test_keys_sent_with_content_encoding_gzip_are_imported(self):
        self.server.files[KEYS] = gzip.compress(self.server.files[KEYS])
        self.server.encodings[KEYS] = "gzip"
        self.expect_installed(self.start())

    def test_keys_gzipped_without_a_header_are_imported(self):
        self.server.files[KEYS] = gzip.compress(self.server.files[KEYS])
        self.expect_installed(self.start())

    def test_a_gzipped_signature_is_verified(self):
        self.server.files[ARCHIVE + ".sig"] = gzip.compress(self.signature)
        self.expect_installed(self.start())

    def expect_download_kept(self, path, content, *reasons):
        """While `path` serves `content` (None: 404) the run fails; the next run reuses the download."""
        good = self.server.files[path]
        self.server.files[path] = content
        errors = self.expect_refused(self.start(), f"download was kept at {self.part}")
        for reason in reasons:
            self.assertIn(reason, errors)
        self.assertNotIn("not signed", errors)
        self.assertEqual(sorted(file.name for file in self.part.parent.iterdir()), ["lock", self.part.name])
        self.server.files[path] = good
        self.expect_installed(self.start())
        self.assertEqual(self.fetched(), [None])

    def test_the_download_is_kept_if_the_keys_cannot_be_fetched(self):
        self.expect_download_kept(KEYS, None, "cannot download Swift's signing keys", KEYS, "404")

    def test_the_download_is_kept_if_the_signature_cannot_be_fetched(self):
        self.expect_download_kept(ARCHIVE + ".sig", None, "cannot download the signature", "404")

    def test_the_download_is_kept_if_the_keys_cannot_be_imported(self):
        self.expect_download_kept(KEYS, b"<html>Sign in</html>", "cannot import Swift's signing keys", "gpg: ")

    def test_the_download_is_kept_if_the_gzipped_keys_are_truncated(self):
        self.expect_download_kept(KEYS, gzip.compress(self.signer.public)[:40], "signing keys", "gzip: ")

    def test_the_download_is_kept_if_the_release_key_is_missing(self):
        self.expect_download_kept(KEYS, self.stranger.public, "does not contain", self.signer.fingerprint)

    def test_the_download_is_kept_if_the_signature_is_unreadable(self):
        self.expect_download_kept(ARCHIVE + ".sig", b"<html>Sign in</html>", "cannot read the signature", "gpg: ")

    def test_a_bad_signature_deletes_the_download_and_shows_the_gpg_error(self):
        self.server.files[ARCHIVE + ".sig"] = self.signer.sign(b"another file")
        self.assertIn("gpg: ", self.expect_refused(self.start(), "not signed"))
        self.assertEqual([file.name for file in self.part.parent.iterdir()], ["lock"])

    def test_a_key_may_expire_after_it_has_signed(self):
        expired = Signer("expired", "--faked-system-time", "20200101T000000!", expires="1d")
        self.addCleanup(expired.close)
        self.signer = expired
        self.server.files |= {ARCHIVE + ".sig": expired.sign(self.archive), KEYS: expired.public}
        self.expect_installed(self.start())

    def test_a_toolchain_that_does_not_run_here_is_not_installed(self):
        archive = packed("#!/bin/sh\necho no libxml2 >&2\nexit 127\n")
        self.server.files |= {ARCHIVE: archive, ARCHIVE + ".sig": self.signer.sign(archive)}
        self.expect_refused(self.start(), "does not run on this system")

    def test_a_server_without_it_is_named(self):
        del self.server.files[ARCHIVE]
        self.expect_refused(self.start(), ARCHIVE)

    def test_a_toolchain_that_cannot_compile_is_not_installed_and_not_fetched_again(self):
        archive = packed(swiftc="#!/bin/sh\necho no crt1.o >&2\nexit 1\n")
        self.server.files |= {ARCHIVE: archive, ARCHIVE + ".sig": self.signer.sign(archive)}
        for _ in range(2):
            self.assertIn("no crt1.o", self.expect_refused(self.start(), "docker/Dockerfile"))
        self.assertEqual(self.fetched(), [None])

    def libxml2_links(self, name):
        """Installs on a system whose libxml2 has this file name, and returns the targets of the toolchain's links."""
        (self.home / "libxml-2.0.pc").write_text(f"libdir={self.home}\nName: xml\nDescription: xml\nVersion: 2\n")
        (self.home / name).touch()
        (self.home / "libxml2.so").symlink_to(name)
        self.expect_installed(self.start())
        return {link.resolve().name for link in self.installed.rglob("libxml2.so.2")}

    def test_a_newer_libxml2_is_linked_under_its_old_name(self):
        self.assertEqual(self.libxml2_links("libxml2.so.16"), {"libxml2.so.16"})

    def test_the_old_libxml2_needs_no_link(self):
        self.assertEqual(self.libxml2_links("libxml2.so.2"), set())

    def test_a_system_without_a_download_is_told_what_to_do(self):
        for system, getconf in {"ID=alpine": "false", "ID=ubuntu": "echo glibc 2.31", "": "echo glibc 2.9"}.items():
            (self.home / "os-release").write_text(system)
            self.getconf = getconf
            self.expect_refused(self.start(), "https://www.swift.org/install")
        self.assertEqual(self.server.asked, [])

    def test_a_system_gets_the_nearest_download(self):
        for system, glibc, name in [
            ("ID=ubuntu ID_LIKE=debian VERSION_ID=22.04", "2.35", "ubuntu22.04"),
            ("ID=ubuntu ID_LIKE=debian VERSION_ID=26.04", "2.43", "ubuntu24.04"),
            ('ID=linuxmint ID_LIKE="ubuntu debian"', "2.39", "ubuntu24.04"),
            ("ID=debian", "2.42", "debian12"),
            ("ID=rhel ID_LIKE=fedora VERSION_ID=9.4", "2.34", "ubi9"),
            ("ID=rhel ID_LIKE=fedora VERSION_ID=10.0", "2.39", "ubi9"),
            ("ID=amzn VERSION_ID=2", "2.26", "amazonlinux2"),
            ("ID=amzn ID_LIKE=fedora VERSION_ID=2023", "2.34", "ubi9"),
            ("ID=fedora VERSION_ID=39", "2.38", "fedora39"),
            ("ID=fedora VERSION_ID=43", "2.42", "fedora39"),
            ("ID=arch", "2.42", "ubi9"),
        ]:
            (self.home / "os-release").write_text(system)
            script = f". scripts/lib.sh; os_release={self.home}/os-release; "
            script += 'uname() { if [ "$1" = -m ]; then echo aarch64; else echo Linux; fi; }; '
            script += f"getconf() {{ echo glibc {glibc}; }}; swift_system"
            found = subprocess.run(["bash", "-c", script], cwd=REPOSITORY, text=True, stdout=subprocess.PIPE, check=True)
            self.assertEqual(found.stdout, f"{name}-aarch64\n")


if __name__ == "__main__":
    unittest.main()
