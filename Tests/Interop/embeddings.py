"""Tries a node with embedding servers: Tests/Clients/suite.sh EXECUTABLE embeddings Mocks|Llama"""

import concurrent.futures
import contextlib
import http.server
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.request

from local_cluster import eventually, node_settings, run_cluster
from ports import free_port

opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class NodeTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "cluster")
        self.token = None
        self.cluster("up", "1", "--detach")
        self.addCleanup(self.cluster, "down")
        agent = {"name": "Notes", "description": "", "platform": "custom"}
        self.token = self.call("/v1/agents/register?consistency=quorum", agent)["apiKey"]

    def cluster(self, *arguments):
        self.api = run_cluster(self.directory, *arguments)[0]["api"]

    def configure(self, **embeddings):
        self.cluster("down")
        with node_settings(self.directory / "node-1") as settings:
            settings["embeddings"] = embeddings
        self.cluster("up", "--detach")

    def fetch(self, path, body=None):
        headers = {"Content-Type": "application/json"} | (
            {"Authorization": f"Bearer {self.token}"} if self.token else {}
        )
        request = urllib.request.Request(self.api + path, body and json.dumps(body).encode(), headers)
        with opener.open(request, timeout=30) as response:
            return response.read().decode()

    def call(self, path, body=None):
        return json.loads(self.fetch(path, body))

    def remember(self, *texts):
        self.call("/v1/memories/batch", {"memories": [{"text": text} for text in texts]})

    def recall(self, query):
        """The best text, and how many memories were searched without the model."""
        found = self.call("/v1/memories/recall", {"query": query, "limit": 1})
        return found["memories"][0]["text"] if found["memories"] else None, found.get("unembedded")

    def metric(self, name):
        lines = self.fetch("/metrics").splitlines()
        return next(float(line.split()[-1]) for line in lines if line.startswith(f"swarmoracle_embedding_{name}"))

    def is_troubled(self):
        return "embeddings-behind" in self.fetch("/ready")

    def until(self, probe, expected):
        eventually(lambda: self.assertEqual(probe(), expected) or True, 120, ignoring=AssertionError)


class Mocks(NodeTest):
    """A multilingual model that knows two topics, so that only its vectors find Russian by English."""

    TEA, DOG = "Я пью чай.", "У меня собака."

    def setUp(self):
        super().setUp()
        self.status, self.dimensions, self.delay, self.requests = 200, 8, 0.0, []
        test = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def log_message(self, *_):
                pass

            def do_POST(self):
                request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status, body = test.respond(self.path, request)
                with contextlib.suppress(OSError):
                    self.send_response(status)
                    self.end_headers()
                    self.wfile.write(json.dumps(body).encode())

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.url, self.path = f"127.0.0.1:{server.server_port}", "/v1/embeddings"

    def respond(self, path, request):
        time.sleep(self.delay)
        texts = request["input"]
        status = 404 if path != self.path else 400 if "poison" in texts else self.status
        if status != 200:
            return status, {"error": {"message": "the model is loading"}}
        self.requests.append(request)
        topics = [("tea", "чай"), ("dog", "собака")]
        vectors = [[float(any(word in text for word in words)) for words in topics] for text in texts]
        return 200, {"data": [{"embedding": vector + [0.1] * (self.dimensions - 2)} for vector in vectors]}

    def sent(self, text):
        return sum(request["input"].count(text) for request in self.requests)

    def test_an_outage_is_reported_and_made_up_for(self):
        self.status = 503
        self.configure(url=self.url, model="m")
        self.remember(self.TEA, "Pottery class on Friday")
        self.assertEqual(self.recall("ceramics"), ("Pottery class on Friday", 2))
        self.until(
            lambda: (self.is_troubled(), self.metric("pending"), self.metric("lag_seconds") > 0), (True, 2, True)
        )
        self.status = 200
        self.until(lambda: self.recall("tea"), (self.TEA, 0))
        self.until(lambda: (self.is_troubled(), self.metric("pending")), (False, 0))

    def test_vectors_are_made_once_for_each_model(self):
        self.remember(self.TEA, self.DOG)
        for model, dimensions, sent in [("m", 8, 1), ("m", 8, 1), ("n", 8, 2), ("n", 1536, 3)]:
            self.dimensions = dimensions
            self.configure(url=self.url, model=model)
            self.until(lambda: self.recall("dog"), (self.DOG, 0))
            self.assertEqual(self.sent(self.TEA), sent)

    def test_a_refused_text_affects_no_other(self):
        self.configure(url=self.url, model="m")
        self.remember(self.TEA, "poison", self.DOG)
        self.until(lambda: (self.recall("dog"), self.metric("deferred")), ((self.DOG, 1), 1))
        self.assertFalse(self.is_troubled())

    def test_a_recall_waits_for_the_vector_of_a_write(self):
        self.delay = 0.1
        self.configure(url=self.url, model="m")
        self.remember(self.TEA)
        self.assertEqual(self.recall("tea"), (self.TEA, 0))

    def test_queries_that_wait_together_share_requests(self):
        self.delay = 0.2
        self.configure(url=self.url, model="m")
        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            list(pool.map(self.recall, ["tea"] * 32))
        self.assertGreater(max(len(request["input"]) for request in self.requests), 1)

    def test_settings_reach_a_server_without_v1(self):
        self.path = "/embeddings?version=2"
        self.configure(
            url=f"http://{self.url}/?version=2", model="m", dimensions=8, queryPrefix="q: ", documentPrefix="d: "
        )
        self.remember(self.TEA)
        self.until(lambda: self.recall("tea"), (self.TEA, 0))
        self.assertTrue(self.sent(f"d: {self.TEA}") and self.sent("q: tea") and self.requests[0]["dimensions"] == 8)


class Llama(NodeTest):
    def test_backfill_with_a_text_beyond_the_context(self):
        wanted = "The physician prescribed antibiotics for the infection."
        notes = [f"Invoice {number} for office chairs was paid by bank transfer. " * 8 for number in range(64)]
        self.remember(wanted, "Quarterly revenue grew again. " * 260, *notes)
        port = free_port()
        self.configure(url=f"http://127.0.0.1:{port}", model="minilm")
        self.until(self.is_troubled, True)
        command = [
            "llama-server",
            "-m",
            os.environ["MODEL"],
            "--embeddings",
            "--host",
            "127.0.0.1",
            "--port",
            str(port),
        ]
        server = self.enterContext(subprocess.Popen([*command, "-t", "1", "--offline"], stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        self.until(lambda: self.recall("Which medicine did my doctor give me?"), (wanted, 0))
        self.until(lambda: (self.metric("pending"), self.metric("deferred"), self.is_troubled()), (0, 0, False))


unittest.main()
