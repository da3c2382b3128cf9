"""Throwaway PostgreSQL and NATS servers, and a test case that exports to them."""

import asyncio
import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import nats
import psycopg
import tested_swarm
from local_cluster import PROGRAM, ClusterCase
from ports import free_port
from psycopg.rows import dict_row

# The exporter's default name for its schema and its stream.
SINK_NAME = f"swarmoracle_{tested_swarm.NAME}"


class Process:
    def __init__(self, case, command, log, **options):
        self.command, self.log, self.options = command, log, options
        self.start()
        case.addCleanup(self.kill)

    def start(self):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, cwd=self.log.parent, **self.options)

    def kill(self):
        if self.process.poll() is None:
            pid = self.process.pid
            # Stopped first, so that it starts no further child.
            os.kill(pid, signal.SIGSTOP)
            for victim in [*Path(f"/proc/{pid}/task/{pid}/children").read_text().split(), pid]:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(victim), signal.SIGKILL)
            self.process.wait()

    def crash(self):
        assert self.process.poll() is None, self.log.read_text()
        self.kill()
        self.start()


class Postgres(Process):
    def __init__(self, case):
        home = Path(case.enterContext(tempfile.TemporaryDirectory()))
        binaries = max(glob.glob("/usr/lib/postgresql/*/bin"))
        user = "postgres" if os.getuid() == 0 else None
        if user:
            shutil.chown(home, user)
        command = [f"{binaries}/initdb", "data", "--no-sync", "--no-locale", "-EUTF8", "-Upostgres"]
        subprocess.run(command, cwd=home, user=user, check=True, capture_output=True)
        self.case, self.url = case, f"postgresql:///postgres?user=postgres&host={home}"
        self.flags = f"--postgres {self.url}"
        command = [f"{binaries}/postgres", "-Ddata", f"-k{home}", "-clisten_addresses=", "-cTimeZone=Asia/Kathmandu"]
        super().__init__(case, command, home / "log", user=user)

    def start(self):
        super().start()
        self.case.until(self.is_ready)

    def is_ready(self):
        # It refuses to start while children of the killed server still hold its shared memory.
        if self.process.poll() is not None:
            super().start()
        with contextlib.suppress(psycopg.OperationalError):
            return self.query("SELECT 1")

    def query(self, text):
        with psycopg.connect(self.url, options=f"-csearch_path={SINK_NAME}", row_factory=dict_row) as connection:
            return connection.execute(text).fetchall()

    def count(self, table):
        with contextlib.suppress(psycopg.errors.UndefinedTable):
            return self.query(f"SELECT count(*) FROM {table}")[0]["count"]
        return 0


class JetStream(Process):
    def __init__(self, case, settings=""):
        port = free_port()
        (case.home / "nats.conf").write_text(f"jetstream: enabled\n{settings}\n")
        self.url = f"nats://127.0.0.1:{port}"
        self.flags = f"--nats {self.url}"
        command = ["/usr/sbin/nats-server", "-c", "nats.conf", "-sd", "nats", "-a", "127.0.0.1", "-p", str(port)]
        super().__init__(case, command, case.home / "nats.log")

    def changes(self):
        async def read():
            async with await nats.connect(self.url) as connection:
                stream = connection.jetstream()
                count = (await stream.stream_info(SINK_NAME)).state.messages
                messages = await stream.subscribe(f"swarmoracle.{tested_swarm.NAME}.*", ordered_consumer=True)
                return [json.loads((await messages.next_msg(30)).data) for _ in range(count)]

        return [change for change in asyncio.run(read()) if "table" in change]


class ExportCase(ClusterCase):
    def exporter(self, flags):
        return Process(self, [PROGRAM, "export", *flags.split()], self.home / "export.log")

    def retain(self, seconds):
        self.tool(f"settings retentionSeconds {seconds} --yes {self.admin}")
        self.until(lambda: self.retention()["seconds"] == seconds)

    def retention(self, node=0):
        return self.send("GET", "/v1/ledger/retention", node=node)

    def register(self, name):
        return self.send("POST", "/v1/agents/register?consistency=final", {"name": name})
