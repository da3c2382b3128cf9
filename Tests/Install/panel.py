"""Asks a panel of mock models over TLS, with the certificate beside this file: panel.py EXECUTABLE."""

import ssl
import sys
import tempfile
from pathlib import Path

from mock_models import Models, Panel

tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(*(Path(__file__).with_name(name) for name in ("certificate.pem", "key.pem")))
with tempfile.TemporaryDirectory() as home, Panel(sys.argv[1], f"{home}/swarm", *Models(tls).options) as panel:
    output = panel.run("ask", "Which is the capital of Australia?").stdout
    assert "Canberra" in output.splitlines()[0], output
