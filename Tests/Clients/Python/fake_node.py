"""A node of the tests' own: it says what a test wants, and remembers what it was asked."""

import json
import socket
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def problem(kind, status, detail="because", **members):
    """An answer that refuses."""
    document = {"type": f"/problems/{kind}", "title": kind, "status": status, "detail": detail}
    return status, {**document, **members}


class FakeNode:
    """`answers` are given in turn, the last one again and again. Each is a status and a document,
    header fields may follow; bytes, after which the connection ends, or a function of the request
    that gives one of these or, piece by piece, a stream."""

    def __init__(self, *answers, tls=None):
        self.requests = []
        self._answers = list(answers)
        self._lock = threading.Lock()
        self._connections = []
        node = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self):
                length = int(self.headers.get("Content-Length") or 0)
                body = self.rfile.read(length)
                request = {
                    "method": self.command,
                    "path": self.path,
                    "headers": dict(self.headers),
                    "body": json.loads(body) if body else None,
                }
                with node._lock:
                    node.requests.append(request)
                    answers = node._answers
                    answer = answers.pop(0) if len(answers) > 1 else answers[0]
                node._send(self, answer(request) if callable(answer) else answer)

            do_GET = do_POST = do_PUT = do_DELETE = answer

            def log_message(self, *_):
                pass

        class Server(ThreadingHTTPServer):
            daemon_threads = True
            request_queue_size = 128

            def get_request(self):
                connection, address = super().get_request()
                node._connections.append(connection)
                return connection, address

            def handle_error(self, *_):
                pass  # A client that leaves is no error here.

        self._server = Server(("127.0.0.1", 0), Handler)
        if tls is not None:
            self._server.socket = tls.wrap_socket(self._server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()

    @staticmethod
    def _send(handler, answer):
        if isinstance(answer, bytes):
            handler.wfile.write(answer)
            handler.close_connection = True
        elif isinstance(answer, tuple):
            status, document, *fields = answer
            body = json.dumps(document).encode()
            handler.send_response(status)
            for name, value in (fields[0] if fields else {}).items():
                handler.send_header(name, value)
            handler.send_header("Content-Length", str(len(body)))
            handler.end_headers()
            handler.wfile.write(body)
        else:
            handler.send_response(200)
            handler.send_header("Content-Type", "text/event-stream")
            handler.send_header("Transfer-Encoding", "chunked")
            handler.end_headers()
            for piece in answer:
                handler.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
                handler.wfile.flush()
            handler.close_connection = True

    def stop(self):
        self._server.shutdown()
        self._server.server_close()
        for connection in self._connections:
            with suppress(OSError):  # Most have ended.
                connection.shutdown(socket.SHUT_RDWR)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()
