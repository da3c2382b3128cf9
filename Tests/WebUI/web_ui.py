"""Tests every view and form of the web UI in Chromium. web-ui.sh runs it.

    web_ui.py EXECUTABLE CLUSTER_DIRECTORY SCREENSHOT_DIRECTORY [PAGE_DIRECTORY]

The tests share one cluster and one tab, and run in order: the last ones kill and remove a node.
With SMOKE=1, only those in SMOKE_TESTS run.
"""

import json
import os
import re
import shutil
import sys
import time
from contextlib import contextmanager
from pathlib import Path
from statistics import mean
from urllib.parse import quote

from fixture import ARABIC, HOSTILE, LONG_NAME, Cluster
from local_cluster import PROGRAM, eventually
from mock_models import Models, Panel
from playwright.sync_api import expect, sync_playwright

DESKTOP, PHONE = {"width": 1280, "height": 860}, {"width": 390, "height": 844}
SMOKE_TESTS = {
    "test_questions", "test_untrusted_text", "test_sign_in", "test_ask_close_and_resolve", "test_estimator",
    "test_review_keys", "test_a_person_decides",
}
TEAMS = ["billing", "shipping", "legal", *(f"team {number}" for number in range(253))]


class Browser:
    """A tab that records console errors, which include violations of the content security policy."""

    def __init__(self, page, cluster, screenshots):
        self.page, self.cluster, self.screenshots = page, cluster, screenshots
        self.main, self.dialog = page.locator("main"), page.locator("dialog[open]")
        self.errors, self.tolerated = [], ()
        page.on("pageerror", lambda error: self.errors.append(error.stack))
        page.on("console", self.log)

    def log(self, message):
        if message.type == "error" and not any(text in message.text for text in self.tolerated):
            self.errors.append(f"{message.text} ({message.location['url']})")

    @contextmanager
    def failing_with(self, *texts):
        """Chromium logs every failed request; within this block, those with one of `texts` are expected."""
        self.tolerated = texts
        yield
        self.tolerated = ()

    def serve_from(self, directory):
        def serve(route):
            name = route.request.url.partition("/page/")[2]
            # The document keeps the node's headers, and so its content security policy.
            route.fulfill(path=directory / (name or "index.html"), response=None if name else route.fetch())

        self.page.route(re.compile(r"^http://[^/]+/(docs|page/.*)?$"), serve)
        # Chromium does not regard an intercepted document as local.
        self.page.context.grant_permissions(["local-network-access"])

    def open(self, view):
        self.page.evaluate(
            """view => location.hash === `#${view}` || new Promise(done => {
                addEventListener('hashchange', () => done(), { once: true })
                location.hash = view
            })""", view)
        expect(self.main.locator(".loading")).to_have_count(0)

    def press(self, name, within=None):
        (within or self.page).get_by_role("button", name=name, exact=True).click()

    def fill(self, within, **values):
        for name, value in values.items():
            control = within.locator(f"[name={name}]")
            if control.evaluate("control => control.tagName") == "SELECT":
                control.select_option(value)
            else:
                control.fill(value)

    def submit(self, label, error=None, **values):
        """Submits the open dialog, which must close or else show `error`."""
        self.fill(self.dialog, **values)
        self.press(label, self.dialog)
        if error:
            expect(self.dialog.get_by_role("alert")).to_contain_text(error)
        else:
            expect(self.dialog).to_have_count(0)

    def sign_in(self, token):
        who = self.page.locator("#who")
        if "Sign out" in who.inner_text():
            self.press("Sign out", who)
        self.press("Sign in", who)
        self.submit("Sign in", token=token)

    def row(self, text):
        return self.main.locator("tbody tr:visible, .list > li").filter(has_text=text)

    def capture(self, name):
        """Checks the layout at both widths, and saves a screenshot of each in both colour schemes."""
        for size in PHONE, DESKTOP:
            self.page.set_viewport_size(size)
            self.page.evaluate("scrollTo(0, 0)")
            overflowing = self.page.evaluate(
                """() => [document.documentElement, ...document.querySelectorAll('.scroll, dialog[open]')]
                    .filter(box => box.scrollWidth > box.clientWidth).map(box => box.textContent.slice(0, 60))""")
            for scheme in "dark", "light":
                self.page.emulate_media(color_scheme=scheme)
                path = self.screenshots / f"{name}-{size['width']}-{scheme}.png"
                self.page.screenshot(path=path, full_page=name != "api" and not self.dialog.count())
            assert not overflowing, f"{name} overflows at {size['width']} px: {overflowing}"


class Review:
    """The review queue of a tag."""

    def __init__(self, ui, tag):
        self.page, self.card = ui.page, ui.page.locator("#review-row")
        ui.open(f"review/{quote(tag, safe='')}")

    def shown(self):
        """Waits until the queue accepts input, and returns the ID of its question."""
        return self.page.wait_for_selector("#review-row[aria-busy=false]").get_attribute("data-question")

    def press(self, *keys):
        """Presses keys without a pause, and returns the ID of the question that is shown afterwards."""
        self.shown()
        for key in keys:
            self.page.keyboard.press(key)
        return self.shown()

    def expect_counts(self, **counts):
        for name, count in counts.items():
            expect(self.page.locator(f"#review-{name}")).to_have_text(str(count))


def test_questions(ui, cluster):
    ui.open("questions")
    rows = ui.main.locator(".list > li")
    expect(rows).to_have_count(20)
    expect(rows.first).to_contain_text(re.compile(r"two threads\?Open.*unsafeShare\d+%"))
    expect(ui.row("Is 1103 prime?")).to_contain_text(re.compile("Resolved.*resolved .*Winneryes"))
    ui.press("Next")
    expect(rows).to_have_count(2)
    ui.page.keyboard.press("/")
    ui.page.keyboard.type("REGION")
    expect(rows).to_have_text([re.compile("Which region")])
    ui.press("Resolved")
    expect(ui.main).to_contain_text("No matching questions")
    ui.press("All")
    expect(ui.main.get_by_role("searchbox")).to_have_value("REGION")
    ui.main.get_by_role("searchbox").fill("")
    expect(rows).to_have_count(20)
    ui.capture("questions")


def test_markdown_and_weights(ui, cluster):
    ui.open(f"questions/{cluster.code}")
    expect(ui.main.locator(".asked")).to_have_text("Is this function safe to call from two threads?")
    expect(ui.main.locator("pre")).to_contain_text("def increment():")
    reasoning = ui.main.locator(".talk .markdown").filter(has_text="not atomic")
    for selector, count in ("strong", 1), ("em", 1), ("code", 1), ("ol > li", 2), ("td", 4), ("a[href^=https]", 1):
        expect(reasoning.locator(selector)).to_have_count(count)
    table = ui.main.get_by_role("table", name="Weight of each answer")
    expect(table).to_contain_text(LONG_NAME)
    weights = [float(text) for text in table.locator("td:last-child").all_inner_texts()]
    assert weights == sorted(weights, reverse=True) and weights[0] > weights[-1], weights
    expect(table.locator(".id")).to_have_count(2)
    assert len(set(table.locator(".id").all_inner_texts())) == 2, "agents with one name must look different"
    ui.capture("question")
    for text, selector, expected in [
        ("(https://a.org/b_(c)), https://a.org/é.", "a", ["https://a.org/b_(c)", "https://a.org/é"]),
        ('[a](https://a.org "title") ***b*** ``c`d``', "a, em > strong, code", ["a", "b", "c`d"]),
        ("a|b\n-|-\n`c\\|d`|e\\|", "td", ["c|d", "e|"]),
        ("1. a\n\n   ```\n   b\n\n   c\n   ```\n2. d\n\ne", "li pre, li + li", ["b\n\nc", "d"]),
    ]:
        found = ui.page.evaluate("""async ([text, selector]) => {
            const { markdown } = await import('/page/markdown.js')
            return [...markdown(text).querySelectorAll(selector)].map(node => node.textContent)
        }""", [text, selector])
        assert found == expected, (text, found)


def test_untrusted_text(ui, cluster):
    ui.open(f"questions/{cluster.hostile}")
    expect(ui.main.locator(".asked")).to_have_text(HOSTILE)
    expect(ui.main.locator(".result .value")).to_have_text(HOSTILE)
    reasoning = ui.main.locator(".talk .markdown").filter(has_text="2*3*4 snake_case_name").first
    expect(reasoning).to_contain_text(f"{HOSTILE} [script](javascript:window.injected=1)")
    expect(reasoning.locator("a")).to_have_attribute("href", "https://example.org/a.png")
    expect(ui.main.locator("img, script")).to_have_count(0)
    ui.capture("question-markup")
    depths = ui.page.evaluate("""async () => {
        const { markdown } = await import('/page/markdown.js')
        const depth = node => 1 + [...node.children].reduce((most, child) => Math.max(most, depth(child)), 0)
        return ['*', '**a ', '[', '[a](', '> ', '- ', '`', '_a ', '|\\n', 'http://', ' ', '- a\\n\\n', '~~', '``a']
            .flatMap(unit => [19000, 1e6].map(length => depth(markdown(unit.repeat(length / unit.length)))))
    }""")
    assert max(depths) <= 16, depths


def test_right_to_left_text(ui, cluster):
    ui.open(f"questions/{cluster.arabic}")
    expect(ui.main.locator(".asked")).to_have_css("direction", "rtl")
    expect(ui.main.locator(".talk .markdown p").filter(has_text="Swift").first).to_have_css("direction", "rtl")
    ui.capture("question-rtl")
    ui.open("questions")
    expect(ui.main.get_by_role("link", name=ARABIC)).to_have_css("direction", "rtl")


def test_sign_in(ui, cluster):
    who = ui.page.locator("#who")
    ui.press("Sign in", who)
    with ui.failing_with("401"):
        ui.submit("Sign in", token="so_" + "0" * 32, error=re.compile("."))
    ui.dialog.get_by_text("Register a new agent").click()
    ui.fill(ui.dialog, name="visitor")
    ui.press("Register", ui.dialog)
    token = ui.dialog.locator(".copy code").inner_text()
    ui.press("Close", ui.dialog)
    ui.page.reload()
    expect(who).to_contain_text("visitor")
    who.get_by_role("link").click()
    ui.press("Create token")
    session = ui.main.locator(".copy code").inner_text()
    assert cluster.get("/v1/agents/me", session)["name"] == "visitor"
    ui.capture("agent")
    ui.press("Revoke all sessions")
    expect(ui.main).to_contain_text("All sessions were revoked")
    with ui.failing_with("401"):
        cluster.call("POST", "/v1/agents/me/key", {}, token)
        ui.page.reload()
        expect(who).to_have_text("Sign in")
        assert ui.page.evaluate("sessionStorage.length + localStorage.length") == 0
        ui.sign_in(cluster.asker)


def test_ask_close_and_resolve(ui, cluster):
    ui.open("questions")
    ui.press("Ask a question")
    ui.capture("ask")
    ui.submit("Ask", text="Should we ship today?", choices="ship\nwait", least="1")
    expect(ui.main.locator(".asked")).to_have_text("Should we ship today?")
    question = ui.page.url.rpartition("/")[2]
    cluster.call("POST", f"/v1/questions/{question}/answers", {"value": "ship"}, cluster.agents[0])
    expect(ui.main.locator(".talk")).to_contain_text("reviewer")
    ui.fill(ui.main, value="ship", reasoning="All checks **pass**.")
    ui.press("Submit answer")
    expect(ui.main.locator(".talk strong")).to_have_text("pass")
    ui.press("Close this question")
    ui.submit("Close")
    expect(ui.main.locator(".meta")).to_contain_text("Consensus")
    ui.press("Resolve")
    ui.submit("Resolve", value="wait")
    expect(ui.main.locator(".result")).to_contain_text("Ground truthwaitThe swarm answered ship")
    expect(ui.main.get_by_text("Self-rated confidence")).to_have_text(["Self-rated confidence: 70%"])
    ui.press("Correct the ground truth")
    ui.submit("Correct", value="ship")
    expect(ui.main.locator(".result")).to_contain_text(re.compile("truthship.*Corrected from wait by release-bot"))


def test_debate(ui, cluster):
    question = cluster.ask("Tabs or spaces?", ["tabs", "spaces"], choices=["tabs", "spaces"], rounds=1,
                           minimumAnswers=2, category="creative", closeAfterAnswers=2)
    ui.open(f"questions/{question}")
    for title, label, values, shown in [
        ("Critique an answer", "Submit critique", {"text": "Tabs render differently everywhere."}, "critiqued"),
        ("Revise your answer", "Submit revision", {"value": "spaces"}, "revised the answer"),
        ("Vote for an answer", "Submit vote", {}, "voted for"),
    ]:
        panel = ui.main.locator("details").filter(has_text=title)
        panel.locator("summary").click()
        ui.fill(panel, **values)
        ui.press(label, panel)
        expect(ui.main.locator(".talk")).to_contain_text(shown)
    # The explanation shows an agent's answer after the debate, not its first one.
    cluster.call("POST", f"/v1/questions/{question}/revisions", {"value": "spaces"}, cluster.agents[0])
    cluster.call("POST", f"/v1/questions/{question}/close")
    expect(ui.row("reviewer").locator("[data-label=Answer]")).to_have_text("spaces")


def test_respondents(ui, cluster):
    reviewer = cluster.get("/v1/agents/me", cluster.agents[0])["id"]
    question = cluster.ask("Is the patch ready?", respondents=[reviewer])
    ui.open(f"questions/{question}")
    expect(ui.main.get_by_label("Responses")).to_have_text("reviewerNo response")
    expect(ui.main).to_contain_text("Only respondents can answer this question.")


def test_memory(ui, cluster):
    ui.open("memory")
    expect(ui.row(HOSTILE)).to_have_count(1)
    ui.press("New memory")
    ui.submit("Store", text="The on-call rotation changes on Fridays.", tags="people, schedule")
    expect(ui.row("on-call")).to_contain_text("schedule")
    ui.main.get_by_role("searchbox").fill("staging backup")
    expect(ui.main.locator(".list > li").first).to_contain_text(re.compile(r"staging database.*Score \d\.\d\d"))
    expect(ui.main.get_by_role("searchbox")).to_have_value("staging backup")
    ui.capture("memory")
    ui.main.get_by_role("searchbox").fill("")
    expect(ui.main.locator(".score")).to_have_count(0)
    expect(ui.row("Deploy 2.4")).to_contain_text("Migrate first.")
    ui.main.get_by_role("link", name="rotate-logs").click()
    expect(ui.main.locator("pre")).to_have_text("gzip *.log")
    ui.capture("memory-item")
    ui.open("memory")
    ui.press("Forget this memory", ui.row("on-call"))
    ui.press("Cancel")
    assert len(cluster.get("/v1/memories", cluster.asker)["memories"]) == 5
    ui.press("Forget this memory", ui.row("on-call"))
    ui.submit("Forget")
    expect(ui.row("on-call")).to_have_count(0)
    ui.press("Sign out")
    expect(ui.main).to_contain_text("as an agent to search")
    expect(ui.main.locator(".list")).to_have_count(0)


def test_agents(ui, cluster):
    ui.sign_in(cluster.operator)
    ui.page.reload()
    expect(ui.page.locator("#who")).to_contain_text("Operator")
    ui.open("agents")
    expect(ui.main.locator("tbody tr").first).to_contain_text(LONG_NAME)
    ui.capture("agents")
    ui.main.locator("tbody tr").first.get_by_role("link").click()
    expect(ui.main.get_by_role("table")).to_contain_text("Right")
    expect(ui.main).to_contain_text("Last active")
    ui.capture("history")
    ui.open("agents")
    ui.press("Register an agent")
    ui.dialog.get_by_role("checkbox").check()
    ui.submit("Register", name=HOSTILE[:43])
    assert "resolve" in cluster.get("/v1/agents/me", ui.main.locator(".copy code").inner_text())["capabilities"]
    expect(ui.row(HOSTILE[:43])).to_have_count(1)


def test_keys(ui, cluster):
    ui.open("keys")
    expect(ui.row("markup")).to_contain_text(HOSTILE)
    expect(ui.row("checksum")).to_contain_text("Binary, 4 B")
    ui.capture("keys")
    ui.press("Edit worker")
    ui.submit("Save", value="idle")
    assert cluster.get("/v1/kv/worker")["lease"] == cluster.lease
    ui.main.get_by_role("link", name="config/").click()
    expect(ui.main.locator("tbody th")).to_have_text(["limits/", "model"])
    ui.press("New key")
    ui.submit("Create", key="..", error="Use the command line")
    with ui.failing_with("409", "412"):
        ui.submit("Create", key="config/model", value="on", error=re.compile("."))
    ui.submit("Create", key="config/a b?#%")
    expect(ui.row("a b?#%")).to_contain_text("on")
    ui.press("Edit config/model")
    cluster.call("PUT", "/v1/kv/config/model", {"value": "changed meanwhile"})
    expect(ui.row("changed meanwhile")).to_have_count(1)
    with ui.failing_with("409", "412"):
        ui.submit("Save", value="stale", error=re.compile("version"))
    ui.press("Cancel")
    ui.press("Delete config/a b?#%")
    ui.submit("Delete")
    expect(ui.row("a b?#%")).to_have_count(0)
    ui.main.get_by_role("searchbox").fill("ma")
    ui.page.keyboard.press("Enter")
    expect(ui.main.locator("tbody th")).to_have_text(["maintenance", "markup"])


def test_locks(ui, cluster):
    ui.open("locks")
    expect(ui.row("nightly-report")).to_contain_text(f"Lease {cluster.lease}")
    ui.capture("locks")
    ui.press("Release deploy/production")
    ui.submit("Release")
    ui.press(f"Revoke lease {cluster.lease}")
    ui.submit("Revoke")
    expect(ui.main).to_contain_text("No locks are held")


def test_webhooks(ui, cluster):
    ui.open("webhooks")
    expect(ui.row("/events")).to_contain_text("Active")
    expect(ui.row("/broken")).to_contain_text("HTTP 500")
    ui.capture("webhooks")
    ui.press("New webhook")
    ui.submit("Create", url=f"{cluster.receiver}/new", topics="ledger")
    expect(ui.main.locator(".secret code")).not_to_be_empty()
    expect(ui.row("/new")).to_contain_text("Operator")
    ui.press(f"Delete {cluster.receiver}/new")
    ui.submit("Delete")
    expect(ui.row("/new")).to_have_count(0)


def test_backups(ui, cluster):
    ui.open("backups")
    expect(ui.row("Full").first).to_be_visible()
    expect(ui.main).to_contain_text(str(cluster.directory / "backups"))
    ui.capture("backups")


def test_ledger(ui, cluster):
    write = cluster.call("POST", "/v1/questions?consistency=final", {"text": "Is this final?"}, cluster.asker)
    ui.open("ledger")
    expect(ui.main.get_by_role("table", name="Validators").locator("tbody th")).to_have_count(4)
    ui.fill(ui.main, operation=write["operations"][0])
    with ui.failing_with("status of 409"):
        ui.press("Get proof")
        expect(ui.main.get_by_role("link", name="Download the proof")).to_be_visible()
    ui.fill(ui.main, write=write["operations"][0])
    ui.press("Show path")
    hops = ui.main.get_by_role("table", name="Propagation path").locator("tbody tr")
    expect(hops).to_contain_text(["Accepted the write", "→", "→", "→"])
    ui.capture("ledger")


def test_drills_and_api(ui, cluster):
    ui.open("drills")
    expect(ui.row("kills")).to_contain_text("Passed")
    ui.capture("drills")
    ui.open("docs")
    ui.main.get_by_role("searchbox").fill("/v1/leaderboard")
    ui.main.locator("summary").first.click()
    expect(ui.row("limit")).to_be_visible()
    ui.capture("api")


def test_overview(ui, cluster):
    ui.open("cluster")
    ui.page.reload()
    names = [f"node-{index}" for index in range(1, 5)]
    expect(ui.page.locator("#lead")).to_contain_text(re.compile(r"Healthy.*Raft leadernode-\dFailure tolerance1 node"))
    expect(ui.main.locator(".topology .name")).to_have_text(names)
    expect(ui.main.get_by_role("table", name="Nodes").locator("tbody th")).to_have_text(names)
    expect(ui.row("node-2")).to_contain_text("In sync")
    # The tab has just loaded: what it plots comes from the node's history.
    for title in "Requests", "Latency", "Time to finality":
        chart = ui.main.locator(".chart").filter(has_text=title)
        assert chart.locator(".first .line").get_attribute("d"), f"{title} starts empty"
    expect(ui.main.locator(".timeline")).to_contain_text("node-")
    expect(ui.page.locator("footer")).to_contain_text("Live updates")
    ui.capture("overview")
    ui.main.locator(".plot").first.press("ArrowLeft")
    expect(ui.main.locator(".cursor")).to_have_count(3)


def test_keyboard(ui, cluster):
    ui.page.locator("#skip").press("Enter")
    expect(ui.main).to_be_focused()
    ui.page.get_by_role("link", name="Members").press("Enter")
    remove = ui.main.get_by_role("button", name="Remove node-2")
    remove.press("Enter")
    expect(ui.dialog.get_by_role("textbox")).to_be_focused()
    ui.page.keyboard.press("Escape")
    expect(remove).to_be_focused()


def test_estimator(ui, cluster):
    def estimate(*strata):
        names = "rows", "reviewed", "correct", "sampled", "sampledCorrect"
        found = ui.page.evaluate("async strata => (await import('/page/estimate.js')).estimate(strata)",
                                 [dict(zip(names, stratum, strict=True)) for stratum in strata])
        return found and [round(found[name], 4) for name in ("low", "value", "high")]

    # 10 of 20 stand for 20 rows: the effective size is 10, and Wilson gives 0.5 ± 0.2634, or ± 5.268 rows.
    # 100 of 100 stand for 1,000: the size is 90.91, and Wilson gives 0.95946 to 1, or 40.54 rows fewer.
    # So 1,120 of 1,140 rows are correct, minus √(5.268² + 40.54²) = 40.88, plus 5.268.
    assert estimate((40, 20, 10, 20, 10), (1100, 100, 100, 100, 100)) == [0.9466, 0.9825, 0.9871]
    assert estimate((4, 4, 3, 4, 3), (0, 0, 0, 0, 0)) == [0.75] * 3
    assert estimate((4, 4, 3, 4, 3), (100, 50, 50, 9, 9)) is None
    assert estimate() is None


def test_estimates_cover_the_truth(ui, cluster):
    simulate = Path(__file__).with_name("simulated-reviews.js").read_text()
    for job in [1000, 0.3, 0.6], [300, 0.02, 1]:
        for name, runs in ui.page.evaluate(simulate, job).items():
            coverage = mean(run["low"] <= run["truth"] <= run["high"] for run in runs)
            bias = mean(run["value"] - run["truth"] for run in runs)
            assert len(runs) > 150 and coverage >= 0.92 and abs(bias) < 0.015, (job, name, len(runs), coverage, bias)


def test_review_keys(ui, cluster):
    tag, text = "tickets/März 100%", f"Which team handles this?\n\n**Ticket** {HOSTILE}\nnumber "
    rows = [({"text": f"{text}{number}", "metadata": {"line": number}}, ["billing", "billing", "shipping"])
            for number in range(6)]
    questions = sorted(cluster.ask_rows(tag, rows, choices=TEAMS), key=lambda question: question[-12:])
    ui.sign_in(cluster.agents[0])
    ui.open("questions")
    expect(ui.main.locator(".excerpt")).to_have_text([f"number {number}" for number in reversed(range(6))])
    ui.open(f"questions/{questions[0]}")
    expect(ui.main.locator(".metadata")).to_contain_text("line: ")
    ui.main.get_by_role("link", name=tag).click()
    review = Review(ui, tag)
    review.expect_counts(rows=6, waiting=0, disputed=6, reviewed=0, left=6)
    expect(ui.main).to_contain_text("sign in as an agent with the resolve capability")
    review.press("1", "Enter")

    ui.sign_in(cluster.asker)
    review.expect_counts(left=6)
    assert review.shown() == questions[0]
    assert review.card.locator(".verbatim").inner_text().startswith(text)
    expect(review.card.locator(".options li")).to_contain_text([re.compile("billing.*reviewer"), "shippingplanner"])
    ui.main.focus()
    assert review.press("Control+2", "Alt+2", "Shift+Enter", "3") == questions[0]
    # A second key press arrives just as the next row appears.
    ui.main.evaluate("""(main, id) => new MutationObserver((_, observer) => {
        if (!main.querySelector(`[data-question="${id}"]`)) return
        observer.disconnect()
        main.dispatchEvent(new KeyboardEvent('keydown', { key: '2', bubbles: true }))
    }).observe(main, { childList: true, subtree: true })""", questions[1])
    assert review.press("2") == questions[1]
    ui.page.keyboard.down("Enter")
    assert review.shown() == questions[2]
    ui.page.keyboard.down("Enter")
    ui.page.keyboard.up("Enter")
    assert review.press("/", *"team 2", "5", "Backspace", "Backspace", "Enter") == questions[2]
    assert review.press(*"25", "Enter") == questions[3]
    assert review.press("s") == questions[4]
    assert [cluster.truth(question) for question in questions] == ["shipping", "billing", "team 25", None, None, None]

    ui.page.reload()
    assert review.shown() == questions[3]
    assert [review.press("u"), review.press("u")] == [questions[2], questions[1]]
    expect(review.card).to_contain_text("decided as billing. That decision stands")
    ui.capture("review")
    assert review.press("/", *"leg", "Enter") == questions[3]
    assert cluster.truth(questions[1]) == "legal"
    review.expect_counts(reviewed=3, left=3)


def test_review_failures(ui, cluster):
    rows = [({"text": f"Which city is number {number}?"}, ["Paris", "Rome", "I don't know"]) for number in range(2)]
    cluster.ask_rows("cities", rows)
    review = Review(ui, "cities")
    review.expect_counts(left=2)
    first = review.shown()
    with ui.failing_with("net::ERR_", "409"):
        ui.page.route("**/resolve?*", lambda route: route.abort(), times=1)
        assert review.press("/", *"Oslo", "Enter") == first
        expect(review.card.get_by_role("alert")).to_contain_text("“Oslo” may not have been saved")
        second = review.press("Enter")
        assert cluster.truth(first) == "Oslo"
        cluster.resolve(second, "Bern")
        expect(review.card).to_contain_text("This row has just been decided")
        review.card.locator("[data-value=Rome]").click()
        expect(review.card.get_by_role("alert")).to_contain_text("“Rome” was not saved")
    assert cluster.truth(second) == "Bern"
    expect(review.card).to_contain_text("decided as Bern")
    review.card.locator("[data-value=Rome]").click()
    expect(review.card).to_contain_text("Nothing is left")
    assert cluster.truth(second) == "Rome"


def test_review_summary(ui, cluster):
    def row(number, answers, attempt=0):
        metadata = {"row": str(number), "attempt": attempt}
        return {"text": f"Which team handles ticket {number}?", "metadata": metadata}, answers

    ui.open("review")
    ui.fill(ui.main, tag="summary")
    ui.press("Open queue")
    expect(ui.main).to_contain_text("No question has this tag")
    rows = [row(110, []), row(111, []), row(110, ["billing", "legal", "legal"], attempt=1)]
    rows += [row(number, ["billing"] * 3) for number in range(110)]
    _, _, disputed, *unanimous = cluster.ask_rows("summary", rows, choices=TEAMS[:3])
    review = Review(ui, "summary")
    review.expect_counts(rows=112, waiting=1, disputed=1, sample=20, left=21)
    ui.page.reload()
    review.expect_counts(rows=112, left=21)
    expect(ui.main).to_contain_text("Too little is reviewed")
    # An error outside the sample must not raise the estimated error rate.
    *sample, last = sorted(unanimous)[:20]
    cluster.resolve(max(unanimous), "legal")
    for question in *sample, disputed:
        cluster.resolve(question, "legal" if question == sample[0] else "billing")
    review.expect_counts(reviewed=21, left=1)
    assert review.press("s") == last
    assert review.press("Enter") is None
    # 22 rows are reviewed, and 19 of 20 in the sample stand for the other 89.
    expect(ui.page.locator("#review-estimate .value")).to_have_text(f"{(22 + 89 * 0.95) / 111:.1%}")
    accuracies = [f"{(correct + 89 * 0.95) / 111:.1%}" for correct in (20, 19, 19)]
    expect(ui.main.locator("#review-agents [data-label=Accuracy]")).to_have_text(accuracies)


def test_ask_with_a_rule(ui, cluster):
    ui.sign_in(cluster.asker)
    ui.open("questions")
    ui.press("Ask a question")
    ui.submit("Ask", text="Is the build green?", type="boolean", rule="majority", rounds="0",
              respondents="reviewer, planner", error="2 agents are named planner")
    ui.submit("Ask", respondents=", ".join(["reviewer", *cluster.agent_ids()[1:3]]))
    expect(ui.main).to_contain_text("Rule: majority, 2 of 3 respondents")
    question = ui.page.url.rpartition("/")[2]
    cluster.respond(question, {"value": False, "reasoning": "Two tests fail."})
    responses = ui.main.get_by_label("Responses")
    expect(responses).to_contain_text("reviewerNoTwo tests fail.")
    ui.press("Sign out")
    expect(responses.locator("[data-kind=hidden]")).to_have_text("reviewerHidden")
    expect(ui.main).not_to_contain_text("Two tests fail.")
    ui.capture("question-hidden")
    cluster.call("POST", f"/v1/questions/{question}/answers", {"value": "no"}, cluster.agents[1])
    expect(ui.main.locator(".result")).to_contain_text("DecisionNo2 of 3 respondents")
    ui.capture("question-decided")
    ui.press("Receipt")
    with ui.page.expect_download() as download:
        ui.submit("Download")
    assert json.loads(Path(download.value.path()).read_text())["format"] == "swarmoracle.decision/1"


def test_a_person_decides(ui, cluster):
    ui.sign_in(cluster.agents[0])
    ui.open("review")
    expect(ui.main).to_contain_text("No question is waiting for you")
    gate, question = cluster.start_decide("May the agent drop the table users?", "--review", "--rule", "weighted")
    cluster.respond(
        question, {"value": True, "reasoning": "It is **unused**."}, {"pass": True, "reasoning": "Not my database."},
        {"failure": f"RateLimitError: {HOSTILE}"})
    cluster.call("POST", f"/v1/questions/{question}/close")
    card = ui.main.locator(".undecided")
    for kind, text in [
        ("value", "YesIt is unused."), ("pass", "PassedNot my database."),
        ("failure", f"FailedRateLimitError: {HOSTILE}"), ("none", "No response"),
    ]:
        expect(card.locator(f"[data-kind={kind}]")).to_contain_text(text)
    expect(card.get_by_role("button")).to_have_count(0)
    ui.sign_in(cluster.asker)
    ui.press("Decide", card)
    ui.press("Decide", ui.dialog)
    assert cluster.truth(question) is None, "the form must have no default"
    ui.capture("decide")
    ui.press("Cancel")
    ui.capture("undecided")
    ui.press("Decide", card)
    ui.submit("Decide", value="false", reason="Billing still reads it.")
    expect(card).to_have_count(0)
    report = json.loads(gate.communicate(timeout=60)[0])
    assert (gate.returncode, report["value"], report["reason"]) == (3, False, "Billing still reads it."), report
    ui.open(f"questions/{question}")
    expect(ui.main.locator(".result")).to_contain_text(re.compile("truthNo.*release-bot: Billing still reads it."))
    ui.capture("question-reviewed")


def test_a_person_decides_each_type(ui, cluster):
    def undecided(values, **fields):
        question = cluster.ask("Which?", tags=["review"], respondents=cluster.agent_ids()[:2], rule="all", **fields)
        cluster.respond(question, *({"value": value} for value in values))
        return question, ui.main.locator(f"[data-question='{question}']")

    def decided(question):
        return cluster.get(f"/v1/questions/{question}/consensus?until=resolved&waitMilliseconds=9000")["value"]

    ui.open("review")
    for fields, values, typed, expected in [
        ({"choices": ["ship", "wait"]}, ["ship", "wait"], "wait", "wait"),
        ({"type": "decimal", "unit": "km"}, [1.5, 9], "2.25", 2.25), ({}, ["Paris", "Rome"], "Oslo", "Oslo"),
    ]:
        question, card = undecided(values, **fields)
        ui.press("Decide", card)
        ui.submit("Decide", value=typed)
        assert decided(question) == expected

    schema = {
        "type": "object", "required": ["risk", "labels", "owner", "note"],
        "$defs": {"Level": {"enum": ["low", "high"]}},
        "properties": {
            "risk": {"type": "object", "required": ["level"], "properties": {
                "level": {"$ref": "#/$defs/Level"}, "hours": {"type": "integer"}, "urgent": {"type": "boolean"}}},
            "labels": {"type": "array", "items": {"enum": ["data", "cost", "legal"]}},
            "owner": {"anyOf": [{"$ref": "#/$defs/Level"}, {"type": "null"}]}, "note": {"type": "string"},
        },
    }
    answer = {"labels": ["data"], "owner": None, "note": "Looks routine."}
    question, card = undecided([answer | {"risk": {"level": level}} for level in ("low", "high")], schema=schema)
    fields = card.get_by_role("table", name="Agreement on each field").locator("tr")
    expect(fields.filter(has_text="risk.level")).to_contain_text("Undecided")
    expect(fields.filter(has_text="labels.data")).to_contain_text("YesDecided2")
    ui.capture("undecided-fields")
    ui.press("Decide", card)
    ui.dialog.get_by_label("risk.level").select_option(label="high")
    ui.dialog.get_by_label("risk.hours").fill("3")
    ui.dialog.get_by_role("checkbox", name="legal").check()
    ui.dialog.locator("[name='value.note']").fill("Ask legal.")
    ui.capture("decide-fields")
    ui.submit("Decide")
    expected = {"risk": {"level": "high", "hours": 3}, "labels": ["legal"], "owner": None, "note": "Ask legal."}
    assert decided(question) == expected
    ui.open(f"questions/{question}")
    assert json.loads(ui.main.locator(".result pre").inner_text()) == expected
    ui.capture("question-fields")
    ui.press("Correct the ground truth")
    ui.dialog.get_by_label("risk.level").select_option(label="low")
    ui.submit("Correct")
    expect(ui.main.locator(".result pre")).to_contain_text('"level": "low"')


def test_swarms(ui, cluster):
    settings = {"name": "staging", "environment": "staging"}
    admin = cluster.call("POST", "/v1/swarms?timeout=30000", settings)["adminToken"]
    agent = cluster.call("POST", "/v1/swarms/staging/agents/register", {"name": "stager"}, admin)["apiKey"]
    cluster.call("POST", "/v1/swarms/staging/questions", {"text": "Is it staged?"}, agent)
    ui.sign_in(cluster.operator)
    ui.open("swarms")
    expect(ui.row("staging")).to_contain_text(re.compile("degraded.*strict.*1 of 10", re.IGNORECASE))
    expect(ui.main).to_contain_text("backup.command")
    ui.capture("swarms")
    banner = ui.page.get_by_label("Cluster health")
    with ui.failing_with("401", "WebSocket"):
        ui.row("staging").get_by_role("link").click()
        ui.page.wait_for_url(re.compile("swarm=staging"))
        ui.sign_in(agent)
        expect(ui.main.locator(".list > li")).to_have_text([re.compile("Is it staged")])
        expect(banner).to_contain_text(re.compile("staging: .*Hosts.*node-1"))
        ui.capture("swarm-questions")
        ui.page.goto(cluster.url)
    cluster.call("PATCH", "/v1/swarms/staging", {"replicas": 7})
    expect(banner).to_contain_text("staging is less protected than intended")
    ui.capture("protection")
    cluster.call("DELETE", "/v1/swarms/staging?force=true")


def test_roles(ui, cluster):
    if cluster.get("/v1/status")["control"]["role"] != "leader":
        cluster.run("transfer", "1")
    ui.open("members")
    expect(ui.main.get_by_role("button", name="Make leader")).to_have_count(3)
    ui.capture("members")
    ui.press("Make leader: node-2")
    ui.submit("Make leader")
    expect(ui.row("node-2").locator("[data-label=Role]")).to_contain_text("Leader")
    for role in "learner", "voter":
        ui.press("Change role: node-3")
        ui.submit("Change role", role=role)
        expect(ui.row("node-3").locator("[data-label=Role]")).to_have_text(f"{role.title()}BFT validator")


def test_no_quorum(ui, cluster):
    ui.sign_in(cluster.asker)
    cluster.run("partition", "1/2,3,4", "--wait")
    expect(ui.page.locator("#lead")).to_contain_text(re.compile("No quorum.*may be out of date"))
    ui.open("agents")
    ui.open("questions")
    expect(ui.main.locator(".list > li").first).to_be_visible()
    expect(ui.main.locator(".failed")).to_have_count(0)
    with ui.failing_with("503"):
        ui.press("Ask a question")
        ui.submit("Ask", text="Is this side available?", error="no quorum")
        ui.page.keyboard.press("Escape")
    cluster.run("heal", "--wait")
    eventually(lambda: not cluster.get("/v1/status")["troubles"])
    ui.sign_in(cluster.operator)


def test_killed_node(ui, cluster):
    ui.open("cluster")
    cluster.run("kill", "4")
    lead = ui.page.locator("#lead")
    expect(lead).to_contain_text(re.compile("node-4 is unreachable.*Failure tolerance0 nodes"))
    expect(ui.row("node-4")).to_contain_text("Down")
    expect(ui.main.locator(".edge[data-link=broken]")).to_have_count(1)
    ui.capture("overview-degraded")
    ui.page.set_viewport_size(PHONE)
    assert ui.main.bounding_box()["y"] < 150, "navigation and banner must leave the screen to the content"
    for label in "Role", "Lag":
        expect(ui.row("node-2").locator(f"[data-label={label}]")).to_be_visible()
    ui.press("Details")
    expect(lead.get_by_text("Failure tolerance")).to_be_visible()
    ui.press("Menu")
    ui.page.screenshot(path=ui.screenshots / "menu-390-light.png")
    ui.page.get_by_role("link", name="Members").click()
    expect(ui.page.locator("#views")).to_be_hidden()
    ui.press("Details")
    ui.press("Remove node-4")
    ui.submit("Remove", typed="node-3", error="Type node-4")
    ui.capture("remove")
    ui.submit("Remove", typed="node-4")
    expect(ui.row("node-4")).to_contain_text("Removed")
    ui.press("Restore: node-4")
    ui.submit("Restore", role="learner")
    expect(ui.row("node-4")).to_contain_text("Learner")


def test_panels(ui, cluster):
    models = Models()
    with Panel(cluster.program, cluster.directory, *models.options, "--api", cluster.url) as panel:
        ui.open("panels")
        ui.sign_in(panel.key)
        ui.row("alpha, beta, gamma").get_by_role("link").click()
        models.gates["gamma"].clear()
        ui.press("Ask the panel")
        ui.submit("Ask", text=f"Which is the capital of Australia? {HOSTILE}", decide="synthesize", rounds="1")
        expect(ui.main.get_by_label("Drafts")).to_contain_text(re.compile("is Sydney.*is Canberra.*gammaWorking", re.S))
        models.gates["gamma"].set()
        expect(ui.main.locator(".result")).to_contain_text(re.compile("Decided.*founded in 1913.*3 of 3 agree", re.S))
        expect(ui.main.get_by_label("Debate round 1")).to_contain_text("Critique of alpha: It confuses")
        expect(ui.main.get_by_label("Ballots").get_by_role("table")).to_have_count(3)
        ui.press("Resolve")
        ui.submit("Resolve", value="Canberra")
        expect(ui.main.locator(".result")).to_contain_text("Correct")
        ui.capture("consultation")
        ui.press("Receipt")
        with ui.page.expect_download() as download:
            ui.submit("Download")
        assert "founded in 1913" in Path(download.value.path()).read_text()
        ui.open("panels/swarm")
        expect(ui.row("capital of Australia")).to_contain_text("Decided")
        ui.capture("panel")
        ui.row("capital of Australia").get_by_role("link").click()
        ui.main.get_by_role("button", name="Erase").click()
        ui.submit("Erase")
        expect(ui.main).to_contain_text("The texts were erased")
        expect(ui.main).not_to_contain_text("Canberra")
        known = panel.home / "known.csv"
        known.write_text(
            "question,truth\n" + "".join(f"City {n}?,{'Canberra' if n % 5 else 'Sydney'}\n" for n in range(100))
        )
        panel.run("panel", "calibrate", known)
        ui.open("panels/swarm")
        expect(ui.main.get_by_label("Track record")).to_contain_text(re.compile(r"100 questions.*Adaptive2\.0.*0\.79"))
        expect(ui.main.locator("svg.scatter")).to_have_count(2)
        ui.capture("track-record")


def test_closed_reads(ui, cluster):
    ui.open("questions")
    ui.press("Sign out")
    with ui.failing_with("401"):
        cluster.call("PUT", "/v1/settings/reads", {"value": "token"})
        ui.page.reload()
        expect(ui.page.locator("#lead")).to_contain_text("Sign in to view this cluster")
        expect(ui.main.locator(".list")).to_have_count(0)
        ui.capture("closed-reads")
        ui.sign_in(cluster.asker)
        expect(ui.main.locator(".list > li").first).to_be_visible()
    ui.page.reload()
    expect(ui.main.locator(".list > li").first).to_be_visible()
    expect(ui.page.locator("footer")).to_contain_text("Live updates")


def test_own_node_down(ui, cluster):
    with ui.failing_with("net::ERR_", "WebSocket"):
        cluster.run("kill", "1")
        expect(ui.page.locator("#lead")).to_contain_text("This node is not responding")
        expect(ui.main.locator(".list > li").first).to_be_visible()
        ui.page.goto("about:blank")


def main(program, directory, screenshots, page_directory=None):
    cluster = Cluster(program, directory)
    cluster.seed()
    eventually(lambda: not cluster.get("/v1/status")["troubles"])
    expect.set_options(timeout=30_000)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        page = browser.new_page(viewport=DESKTOP, locale="en-US", reduced_motion="reduce")
        ui = Browser(page, cluster, Path(screenshots))
        if page_directory:
            ui.serve_from(Path(page_directory))
        page.goto(cluster.url)
        for name, test in [(name, value) for name, value in globals().items() if name.startswith("test_")]:
            if os.environ.get("SMOKE") == "1" and name not in SMOKE_TESTS:
                continue
            start = time.monotonic()
            try:
                test(ui, cluster)
                assert not ui.errors, "the console has errors"
                assert page.evaluate("window.injected") is None, "text was run as a script"
            except Exception:
                print(f"failed: {name}", *ui.errors, sep="\n", flush=True)
                page.screenshot(path=ui.screenshots / "failure.png", full_page=True)
                raise
            print(f"passed: {name} ({time.monotonic() - start:.1f} s)", flush=True)


if __name__ == "__main__":
    main(PROGRAM, *sys.argv[1:])
