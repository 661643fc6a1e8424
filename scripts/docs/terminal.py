"""Runs the commands of one page in a scratch folder."""

import os
import re
import signal
import socket
import subprocess
import time
from pathlib import Path

from output import difference
from page import ROOT, Command, Mistake

PATIENCE = 600  # seconds; it ends what hangs, and Go may have to compile everything
SYSTEM_PATH = re.compile(r"(?<![\w/.])/(?=(var|etc|backup)/)")
SERVE = re.compile(r"(\w+=\S+ )*samsa serve\b(?!.* --check)", re.S)
ADDRESS = re.compile(r"(?:127\.0\.0\.1|localhost):(\d+)")
# The ports that pages name, and where the broker's log tells the free ones that it took in their place.
PORTS = {"9092": r"msg=serving address=(127\.0\.0\.1:\d+)", "9644": r'over HTTP" address=(127\.0\.0\.1:\d+)'}
CLUSTER_PORTS = 30  # what scripts/cluster.sh takes, from 9092 on


class Terminal:
    """`samsa serve` stays in the background until the next one, the command `stop`, or the end of the page."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.log = folder / "broker.log"
        self.broker: subprocess.Popen[bytes] | None = None
        self.addresses: dict[str, str] = {}

    def write(self, name: str, text: str) -> None:
        path = self.folder / name.lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(self.relocated(text), "utf-8")

    def run(self, command: Command) -> None:
        if command.text.startswith("scripts/cluster.sh up") and not self.has_cluster():
            self.stop(command.line)
            first = free_ports(CLUSTER_PORTS)
            self.addresses = {str(9092 + i): f"127.0.0.1:{first + i}" for i in range(CLUSTER_PORTS)}
        if command.text == "stop":
            self.stop(command.line)
        elif SERVE.match(command.text):
            self.serve(command)
        else:
            self.finish(command)

    def finish(self, command: Command) -> None:
        path = self.folder / "command.log"
        status = wait(self.start(ADDRESS.sub(lambda m: self.address(m[1]), command.text), path))
        printed = self.read(path)
        if status != command.status:
            raise Mistake(command.line, f"{command.text}\nexit status {status}, not {command.status}\n{printed}")
        if command.output is not None and (diff := difference(command.output, printed)):
            raise Mistake(command.line, f"{command.text}\n{diff}")

    def serve(self, command: Command) -> None:
        if command.output:
            raise Mistake(command.line, "a broker's log is not compared: leave it out")
        self.stop(command.line)
        text = ADDRESS.sub("127.0.0.1:0", command.text.partition(" #")[0])
        self.broker = self.start(f"exec env {text} --listen 127.0.0.1:0", self.log)
        deadline = time.monotonic() + PATIENCE
        while "9092" not in self.addresses:
            if self.broker.poll() is not None or time.monotonic() > deadline:
                raise Mistake(command.line, f"{command.text}\nthe broker did not start\n{self.read(self.log)}")
            time.sleep(0.02)
            log = self.log.read_text("utf-8", "replace").rpartition("\n")[0]
            self.addresses = {port: m[1] for port, pattern in PORTS.items() if (m := re.search(pattern, log))}

    def stop(self, line: int) -> None:
        broker, self.broker, self.addresses = self.broker, None, {}
        if broker:
            broker.terminate()
            if wait(broker) != 0:
                raise Mistake(line, f"the broker did not stop cleanly\n{self.read(self.log)}")

    def close(self) -> None:
        if self.broker:
            kill(self.broker)
        if self.has_cluster():
            wait(self.start("scripts/cluster.sh down --delete", self.folder / "command.log"))

    def has_cluster(self) -> bool:
        return (self.folder / "build/cluster/cluster.id").exists()

    def start(self, text: str, output: Path) -> subprocess.Popen[bytes]:
        env = {name: value for name, value in os.environ.items() if not name.startswith("SAMSA_")}
        env |= {"ROOT": str(ROOT), "PATH": f"{ROOT}/bin:{env['PATH']}", "SAMSA_BOOTSTRAP": self.address("9092")}
        env["CLUSTER_PORT"] = self.address("9092").partition(":")[2]
        script = '. "$ROOT/scripts/docs/setup.sh"\n' + self.relocated(text)
        with output.open("wb") as out:
            return subprocess.Popen(
                ["bash", "-c", script], cwd=self.folder, env=env,
                stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True,
            )

    def address(self, port: str) -> str:
        # Without a broker it is no address at all, so that a page never reaches one that it has not started.
        return self.addresses.get(port, "127.0.0.1:no-broker")

    def relocated(self, text: str) -> str:
        return SYSTEM_PATH.sub(f"{self.folder}/", text)

    def read(self, path: Path) -> str:
        """Output with the paths and ports of the page."""
        text = path.read_text("utf-8", "replace").replace(str(self.folder), "")
        for port, address in self.addresses.items():
            text = text.replace(address, f"127.0.0.1:{port}")
        return text


def free_ports(count: int) -> int:
    """The first of so many in a row, below those that the system gives to clients: none is taken while its node is down."""
    start = int(os.environ.get("CLUSTER_PORTS", "14000"))
    return next(first for first in range(start, start + 2000, count) if all(map(is_free, range(first, first + count))))


def is_free(port: int) -> bool:
    try:
        socket.create_server(("127.0.0.1", port)).close()
    except OSError:
        return False
    return True


def wait(process: subprocess.Popen[bytes]) -> int:
    try:
        return process.wait(PATIENCE)
    except subprocess.TimeoutExpired:
        return -signal.SIGKILL
    finally:
        kill(process)


def kill(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
