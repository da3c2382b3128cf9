"""The pytest fixture `swarmoracle_cluster`. pytest loads this plugin by its entry point."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from ._local import LocalCluster, local

_LOG_LINES = 20


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "swarmoracle(nodes=4): arguments of local() for the fixture swarmoracle_cluster")


@pytest.fixture
def swarmoracle_cluster(request: pytest.FixtureRequest) -> Iterator[LocalCluster]:
    """A new local cluster for each test: four nodes, unless the marker `swarmoracle` says otherwise."""
    marker = request.node.get_closest_marker("swarmoracle")
    with local(*marker.args, **marker.kwargs) if marker else local() as cluster:
        yield cluster
        # pytest shows these sections only for a test that has failed.
        for log in sorted(cluster.directory.glob("node-*/node.log")):
            lines = log.read_text(encoding="utf-8", errors="replace").splitlines()[-_LOG_LINES:]
            request.node.add_report_section("teardown", f"log of {log.parent.name}", "\n".join(lines))
