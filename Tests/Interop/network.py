"""Tries a node as it is used on a network: behind proxies, with TLS, and at its transport limits.

    Tests/Clients/suite.sh EXECUTABLE network
"""

import contextlib
import http.client
import http.server
import json
import pathlib
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import unittest

from local_cluster import PROGRAM, eventually, node_settings, run_cluster
from ports import free_port

# Released metric names that break the conventions of Prometheus, and stay.
RELEASED_NAMES = {
    "active_agents_total",
    "swarmoracle_backup_duration_nanoseconds",
    "swarmoracle_control_storage_sync_longest_nanoseconds",
    "swarmoracle_control_storage_sync_nanoseconds_total",
    "swarmoracle_decisions_nanoseconds_total",
    "swarmoracle_loop_turn_longest_nanoseconds",
    "swarmoracle_scrub_round_nanoseconds",
    "swarmoracle_votes_sync_nanoseconds_total",
}
UPGRADE = (
    b"GET /v1/ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
)


def frame(opcode, payload):
    """A client's frame, with a mask of zeros."""
    size = len(payload)
    if size < 126:
        length = bytes([0x80 | size])
    else:
        length = b"\xfe" + size.to_bytes(2) if size < 65_536 else b"\xff" + size.to_bytes(8)
    return bytes([0x80 | opcode]) + length + bytes(4) + payload


class Node(unittest.TestCase):
    """One node for the tests of a class."""

    context = None

    @classmethod
    def configure(cls, api):
        api["webhookHosts"] = ["127.0.0.1"]

    @classmethod
    def setUpClass(cls):
        cls.work = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.cluster("up", "1", "--detach")
        cls.addClassCleanup(cls.cluster, "down")
        cls.cluster("stop", "1")
        cls.directory = cls.work / "c/node-1"
        with node_settings(cls.directory) as settings:
            cls.configure(settings["api"])
        cls.port = int(settings["api"]["listen"].rsplit(":", 1)[1])
        command = [PROGRAM, "node", "start", "--dir", cls.directory]
        log = cls.enterClassContext((cls.work / "log").open("w"))
        cls.process = subprocess.Popen(command, stderr=log, start_new_session=True)
        cls.addClassCleanup(cls.process.wait)
        cls.addClassCleanup(cls.process.terminate)
        eventually(lambda: cls.call("GET", "/ready")[0] == 200, 20, OSError)
        cls.token = cls.call("POST", "/v1/agents/register", {"name": "Ada"})[1]["apiKey"]

    @classmethod
    def cluster(cls, *arguments):
        run_cluster(cls.work / "c", *arguments)

    @classmethod
    def connect(cls):
        plain = socket.create_connection(("127.0.0.1", cls.port), timeout=20)
        return cls.context.wrap_socket(plain) if cls.context else plain

    @classmethod
    def call(cls, method, path, body=None, headers=None):
        connection = http.client.HTTPConnection("127.0.0.1")
        connection.sock = cls.connect()
        fields = {"Content-Type": "application/json", **(headers or {})}
        if hasattr(cls, "token"):
            fields["Authorization"] = f"Bearer {cls.token}"
        with contextlib.closing(connection):
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, fields)
            response = connection.getresponse()
            text = response.read()
            return response.status, json.loads(text) if text.startswith(b"{") else text.decode()

    def upgraded(self):
        client = self.connect()
        client.sendall(UPGRADE)
        self.assertIn(b" 101 ", client.recv(4_096))
        return client


class Plain(Node):
    def test_streams_pass_default_proxies(self):
        nginx, haproxy, target = free_port(), free_port(), f"127.0.0.1:{self.port}"
        (self.work / "nginx.conf").write_text(
            f"daemon off; pid nginx.pid; events {{}} http {{ access_log off; server {{ listen 127.0.0.1:{nginx};"
            f" location / {{ proxy_pass http://{target}; }} }} }}"
        )
        (self.work / "haproxy.cfg").write_text(
            f"listen api\n mode http\n bind 127.0.0.1:{haproxy}\n server node {target}\n"
        )
        commands = {
            nginx: ["/usr/sbin/nginx", "-p", self.work, "-c", "nginx.conf", "-e", "stderr"],
            haproxy: ["/usr/sbin/haproxy", "-q", "-f", self.work / "haproxy.cfg"],
        }
        for port, command in commands.items():
            proxy = subprocess.Popen(command)
            self.addCleanup(proxy.wait)
            self.addCleanup(proxy.terminate)
            eventually(lambda port=port: socket.create_connection(("127.0.0.1", port)), 20, OSError).close()
            for path in ["/v1/events?rooms=questions", "/v1/watch"]:
                with self.subTest(command[0], path=path):
                    stream = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
                    stream.request("GET", path, headers={"Authorization": f"Bearer {self.token}"})
                    self.assertIn(b"bookmark", stream.getresponse().read1())
                    stream.close()

    def test_transport_limits_hold_at_their_value_and_at_ten_times_it(self):
        def padded(size):
            return b'{"text":"Is it so?"}'.ljust(size)

        def nested(depth):
            return {"text": "deep", "kind": "event", "type": "t", "data": json.loads("[" * depth + "]" * depth)}

        def message(size):
            with self.upgraded() as client, contextlib.suppress(ConnectionError):
                client.sendall(frame(1, b'{"type":"leave","room":"ledger"}'.ljust(size)))
                return 200 if client.recv(4_096)[0] == 0x81 else 413
            return 413

        def query(text):
            return 400 if "errors" in self.call("POST", "/graphql", {"query": text})[1] else 200

        def rooms(count):
            names = ",".join(f"question:00000000-0000-4000-8000-{n:012}" for n in range(count))
            return self.call("HEAD", f"/v1/events?rooms={names}")[0]

        limits = {
            "body": (1 << 20, lambda n: self.call("POST", "/v1/questions", padded(n))[0]),
            "header": (7_800, lambda n: self.call("GET", "/health", headers={"X-Pad": "a" * n})[0]),
            "key": (512, lambda n: self.call("PUT", "/v1/kv/" + "a" * n, {"value": ""})[0]),
            "idempotency key": (
                200,
                lambda n: self.call("POST", "/v1/questions", padded(0), {"Idempotency-Key": "k" * n})[0],
            ),
            "depth of data": (72, lambda n: self.call("POST", "/v1/memories", nested(n))[0]),
            "rooms": (64, rooms),
            "WebSocket message": (64 << 10, message),
            "GraphQL document": (64 << 10, lambda n: query("{__typename}".ljust(n))),
        }
        for name, (limit, send) in limits.items():
            with self.subTest(name):
                self.assertLess(send(limit), 300)
                self.assertIn(send(10 * limit), range(400, 500))

    def test_a_2xx_is_a_delivery_and_retry_after_is_honoured(self):
        arrivals, done = [], threading.Event()

        class Receiver(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                arrivals.append((self.headers["webhook-id"], time.monotonic()))
                self.send_response(429 if len(arrivals) == 1 else 200)
                self.send_header("Retry-After", "8")
                self.end_headers()
                done.wait()

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.addCleanup(done.set)
        hook = {"url": f"http://127.0.0.1:{server.server_port}/", "rooms": ["questions"], "types": ["question:new"]}
        status, made = self.call("POST", "/v1/webhooks", hook)
        self.assertEqual(status, 201, made)
        self.addCleanup(self.call, "DELETE", f"/v1/webhooks/{made['id']}")
        for text in ["First?", "Second?"]:
            self.call("POST", "/v1/questions", {"text": text})
        eventually(lambda: len(arrivals) >= 3, 40)
        (first, refused_at), (again, again_at), (second, _) = arrivals[:3]
        self.assertTrue(first == again != second)
        self.assertGreater(again_at - refused_at, 7.9)

    def test_promtool_objects_to_released_metric_names_only(self):
        text = self.call("GET", "/metrics")[1]
        result = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True)
        names = {line.split()[0] for line in result.stderr.splitlines()}
        self.assertEqual(names, RELEASED_NAMES)


class TLS(Node):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    @classmethod
    def issue(cls):
        """Writes a new certificate and key, and returns the certificate."""
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout k.pem -out c.pem"
        subprocess.run([*command.split(), "-subj", "/CN=localhost"], cwd=cls.directory, check=True, capture_output=True)
        return ssl.PEM_cert_to_DER_cert((cls.directory / "c.pem").read_text())

    @classmethod
    def configure(cls, api):
        cls.issue()
        api.update(certificateFile="c.pem", privateKeyFile="k.pem")

    def served(self):
        with self.connect() as client:
            return client.getpeercert(binary_form=True)

    def test_sighup_reloads_a_certificate_unless_it_is_unusable(self):
        with self.upgraded() as earlier:
            new = self.issue()
            self.process.send_signal(signal.SIGHUP)
            eventually(lambda: self.served() == new, 20, OSError)
            earlier.sendall(frame(1, b'{"type":"leave","room":"ledger"}'))
            # The frame comes in one TLS record, not in pieces of 4 bytes.
            self.assertIn(b'"left"', earlier.recv(4_096))
        (self.directory / "k.pem").write_text("half a key")
        self.process.send_signal(signal.SIGHUP)
        eventually(lambda: "certificate not reloaded" in (self.work / "log").read_text(), 20)
        self.assertEqual(self.served(), new)

    def test_a_pending_handshake_uses_no_cpu_and_can_go_on(self):
        def loop_seconds():
            return int(pathlib.Path(f"/proc/{self.process.pid}/schedstat").read_text().split()[0]) / 1e9

        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        tls = self.context.wrap_bio(incoming, outgoing)
        with socket.create_connection(("127.0.0.1", self.port), timeout=20) as client:
            with contextlib.suppress(ssl.SSLWantReadError):
                tls.do_handshake()
            hello, before = outgoing.read(), loop_seconds()
            for part in [hello[:6], hello[6:]]:
                client.sendall(part)
                time.sleep(1)
            self.assertLess(loop_seconds() - before, 0.2)
            incoming.write(client.recv(65_536))
            tls.do_handshake()
            tls.write(b"GET /health HTTP/1.0\r\n\r\n")
            client.sendall(outgoing.read())
            while data := client.recv(65_536):
                incoming.write(data)
            self.assertIn(b" 200 ", tls.read())

    def test_websockets_end_with_either_side(self):
        for _ in range(300):
            self.upgraded().close()
        with self.upgraded() as client:
            client.sendall(frame(8, (1_000).to_bytes(2)))
            client.settimeout(3)
            self.assertEqual(client.recv(4_096)[0], 0x88)
            self.assertEqual(client.recv(4_096), b"")


if __name__ == "__main__":
    unittest.main()
