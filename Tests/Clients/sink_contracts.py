"""The exporter against poolers, limits and authentication, as operators configure its sinks."""

import asyncio
import select
import subprocess
import unittest

import nats
import psycopg
from local_cluster import PROGRAM, eventually
from ports import free_port
from sinks import SINK_NAME, ExportCase, JetStream, Postgres, Process


class Contracts(ExportCase):
    def setUp(self):
        self.up("1")

    def ask(self, text="Which city is meant?"):
        return self.send("POST", "/v1/questions?consistency=final", {"text": text})["id"]

    def first_error(self, flags):
        exporter = self.exporter(flags)
        eventually(lambda: "retrying" in exporter.log.read_text())
        exporter.kill()
        text = exporter.log.read_text()
        exporter.log.unlink()
        return text

    def test_a_pooled_session_keeps_no_state(self):
        database, port = Postgres(self), free_port()
        home, url = database.log.parent, f"postgresql://postgres@127.0.0.1:{port}/postgres"
        (home / "pool.ini").write_text(
            f"[databases]\npostgres = host={home} user=postgres\n[pgbouncer]\nlisten_addr = 127.0.0.1\n"
            f"listen_port = {port}\nunix_socket_dir =\nauth_type = any\npool_mode = transaction\n"
            "default_pool_size = 1\n"
        )
        Process(self, ["/usr/sbin/pgbouncer", "pool.ini"], home / "pool.log", **database.options)
        with eventually(lambda: psycopg.connect(url, autocommit=True), ignoring=psycopg.OperationalError) as other:
            state = "SELECT name, setting, pg_my_temp_schema() FROM pg_settings WHERE name <> 'application_name'"
            before = other.execute(state).fetchall()
            self.ask()
            self.tool(f"export --postgres {url} --once")
            self.assertEqual(other.execute(state).fetchall(), before)
        self.assertEqual((database.count("questions"), database.count("nodes")), (1, 1))

    def test_a_new_partition_does_not_wait_for_a_reader(self):
        database = Postgres(self)
        self.tool(f"export {database.flags} --once")
        self.send("POST", f"/v1/questions/{self.ask()}/answers?consistency=final", {"value": "Paris"})
        with psycopg.connect(database.url) as reader:
            reader.execute(f"TABLE {SINK_NAME}.answers")
            self.tool(f"export {database.flags} --once")
        self.assertEqual(database.count("answers"), 1)

    def test_a_rejected_row_is_named(self):
        database = Postgres(self)
        self.tool(f"export {database.flags} --once")
        database.query("SELECT 1; ALTER TABLE questions ADD CHECK (length(text) < 100)")
        questions = [self.ask("Which city is meant?" * count) for count in (1, 1, 1, 90, 1)]
        for sink in database, self.stream("max_payload: 1500"):
            self.assertIn(f'row of questions with id "{questions[3]}"', self.first_error(sink.flags))
        self.assertEqual(database.count("questions"), 0)

    def stream(self, settings=""):
        stream = JetStream(self, settings)
        eventually(lambda: "Server is ready" in stream.log.read_text())
        return stream

    def test_the_cursor_outlives_the_messages_but_not_the_stream(self):
        async def call(method, **options):
            async with await nats.connect(stream.url) as connection:
                return await getattr(connection.jetstream(), method)(name=SINK_NAME, **options)

        stream, count = self.stream(), 0
        for limits in {"max_age": 1}, {"retention": "interest"}:
            asyncio.run(call("add_stream", subjects=["swarmoracle.*.*"], **limits))
            for expected in count + 1, 1:
                self.ask()
                count += 1
                output = self.tool(f"export {stream.flags} --once --tables questions")
                self.assertIn(f"exported {expected} rows", output)
                eventually(lambda: not asyncio.run(call("stream_info")).state.messages)
            asyncio.run(call("delete_stream"))

    def test_a_client_certificate(self):
        command = "openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=localhost"
        subprocess.run([*command.split(), "-addext", "subjectAltName=DNS:localhost"], cwd=self.home, check=True,
                       capture_output=True)
        stream = self.stream("tls {cert_file: cert, key_file: key, ca_file: cert, verify: true}")
        export = f"export --once --nats {stream.url.replace('nats://127.0.0.1', 'tls://localhost')}"
        self.assertIn("--nats-cert", self.tool(export, 1, SSL_CERT_FILE="cert"))
        self.assertIn("exported", self.tool(f"{export} --nats-cert cert --nats-key key", SSL_CERT_FILE="cert"))

    def test_a_password_from_systemd_and_a_missing_permission(self):
        stream = self.stream("""authorization {users: [{user: writer, password: "p@ss,w/rd"},
            {user: reader, password: secret, permissions: {publish: "$JS.>"}}]}""")
        password = self.home / "password"
        password.write_text("p@ss,w/rd\n")
        export = f"export --once {stream.flags} --nats-user writer --nats-password-file {password}"
        self.assertRegex(self.first_error(stream.flags.replace("//", "//reader:secret@")), "Permissions.*retrying")
        password.chmod(0o444)
        self.assertIn("chmod", self.tool(export, 1, CREDENTIALS_DIRECTORY=str(self.home)))
        password.chmod(0o440)
        # Root's file is accepted anyway if the process is in its group.
        subprocess.run(["chgrp", "-f", "nogroup", password], check=False)
        self.assertIn("chmod", self.tool(export, 1))
        self.assertIn("exported", self.tool(export, CREDENTIALS_DIRECTORY=str(self.home)))

    def export_to(self, command, **streams):
        words = PROGRAM, "export", "--exec", command, "--cursor-file", "cursor", "--once"
        process = self.enterContext(subprocess.Popen(words, cwd=self.home, stderr=subprocess.PIPE, **streams))
        self.addCleanup(process.kill)
        return process

    def test_the_cursor_moves_only_past_rows_that_were_taken(self):
        self.ask()
        for command in "true", "no-such-filter | cat", "cat >/dev/full | cat", "cat >/dev/full; echo stored":
            exporter = self.export_to(command, stdout=subprocess.DEVNULL)
            self.assertTrue(any(b"retrying" in line for line in exporter.stderr), command)
            exporter.kill()
        with open("/dev/full", "wb") as full:
            self.assertEqual(self.export_to("cat", stdout=full).wait(), 1)
        # The rows are in the pipe when its reader leaves.
        exporter = self.export_to("cat", stdout=subprocess.PIPE)
        select.select([exporter.stdout], [], [])
        exporter.stdout.close()
        self.assertEqual(exporter.wait(), 1)
        self.assertFalse((self.home / "cursor").exists())
        self.assertIn("Which city", self.tool("export --exec cat --cursor-file cursor --once"))


if __name__ == "__main__":
    unittest.main()
