"""Collects the backtraces of the nodes and commands that crash during a part. Their own logs are deleted with their network."""

import shutil
import sys
import tempfile
from pathlib import Path


class CrashReports:
    def __init__(self, parent: str | None) -> None:
        self._directory: Path = Path(tempfile.mkdtemp(prefix="crashes-", dir=parent))
        # Some nodes run as another user.
        self._directory.chmod(0o1777)

    @property
    def environment(self) -> dict[str, str]:
        swift = shutil.which("swift")
        if sys.platform != "linux" or not swift:
            return {}
        # The optimized program has the runtime inside, and so does not find the toolchain by itself.
        backtracer = Path(swift).resolve().parents[1] / "libexec/swift/linux/swift-backtrace"
        location = f",swift-backtrace={backtracer}" if backtracer.exists() else ""
        return {"SWIFT_BACKTRACE": f"interactive=no,color=no,output-to={self._directory}{location}"}

    def take(self) -> list[bytes]:
        reports = [file.read_bytes() for file in sorted(self._directory.iterdir())]
        shutil.rmtree(self._directory)
        return reports
