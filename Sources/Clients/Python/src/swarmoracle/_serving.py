"""The requests and calls of a worker. Both clients run this on an event loop, where a long poll can be cancelled."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextvars
import inspect
import logging
import secrets
import threading
import time
import uuid
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any, TypeVar

from ._errors import SwarmOracleError
from ._failover import LOG as PACKAGE_LOG
from ._generated import AlreadySaid
from ._model import named, part
from ._work import (
    CALLS_MAX,
    FIRST_PAUSE,
    Assignment,
    Backlog,
    Body,
    Debate,
    Failure,
    Job,
    backoff,
    body_of,
    error_text,
    refusal_text,
)

if TYPE_CHECKING:
    from ._client import AsyncSwarmOracle

T = TypeVar("T")
Function = Callable[[Assignment], object]

LEASE_MILLISECONDS = 10_000
LOCK_SECONDS = 2.0
"""The time for which a worker waits for its lock when it starts, and for the release when it stops."""


class Fallback(logging.Handler):
    """Prints warnings if the program has configured no logging. Otherwise a broken function would fail silently."""

    def emit(self, record: logging.LogRecord) -> None:
        handlers = logging.getLogger(record.name).handlers + PACKAGE_LOG.handlers + logging.root.handlers
        if logging.lastResort and all(isinstance(one, Fallback | logging.NullHandler) for one in handlers):
            logging.lastResort.handle(record)


LOG = PACKAGE_LOG.getChild("worker")
LOG.addHandler(Fallback(logging.WARNING))


class _Stopped(Exception):
    """The worker is stopping, and leaves an unfinished job to the agent's other processes."""


class Serving:
    """One run of a worker, with a client of its own."""

    def __init__(
        self, client: AsyncSwarmOracle, function: Function, concurrency: int, categories: str | Sequence[str] | None
    ) -> None:
        if not callable(function):
            raise TypeError(f"serve needs a function, not {function!r}")
        self._client = client
        self._function = function
        self._journal = client._nodes.journal
        self._backlog = Backlog(concurrency, is_signed=self._journal is not None)
        self._categories = sorted({categories} if isinstance(categories, str) else set(categories or []))
        self._group = "+".join(self._categories) or "all"
        self.identity = client.token, client._nodes.swarm, self._group
        """Equal for workers that get the same items."""
        self.started = asyncio.Event()
        """Set once the worker asks for work, or has failed to reach a node."""
        self.stopping = asyncio.Event()
        self._slot_freed = asyncio.Event()
        self.agent = ""
        """The agent's ID, once a node has returned it."""
        self._jobs: set[asyncio.Task[None]] = set()
        self._sharing: asyncio.Task[None] | None = None
        self._error: BaseException | None = None

    async def run(self) -> BaseException | None:
        """Works until `stopping` is set and the jobs have ended. Cancellation abandons them.

        Returns the error that stopped it: raised in a task, the function's `SystemExit` would end the event loop."""
        intake = self._spawn(self._take_work())
        try:
            await self.stopping.wait()
            intake.cancel()
            if self._jobs:
                await asyncio.wait(self._jobs)
        finally:
            self.stopping.set()
            # The lock is released last: the other processes would repeat the calls in progress.
            tasks = [task for task in (intake, self._sharing, *self._jobs) if task is not None]
            for task in tasks:
                task.cancel()
            _, late = await asyncio.wait(tasks, timeout=LOCK_SECONDS)
            for task in late:
                task.cancel()
            await self._client.aclose()
        return self._error

    def _spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        def ended(task: asyncio.Task[None]) -> None:
            error = None if task.cancelled() else task.exception()
            if error is not None and not isinstance(error, _Stopped):
                self._fail(error)

        task = asyncio.create_task(work)
        task.add_done_callback(ended)
        return task

    def _fail(self, error: BaseException) -> None:
        self._error = self._error or error
        self.stopping.set()

    async def _pause(self, seconds: float) -> None:
        with suppress(TimeoutError):
            await asyncio.wait_for(self.stopping.wait(), seconds)
        if self.stopping.is_set():
            raise _Stopped

    async def _persist(self, request: Callable[[], Awaitable[T]], job: Job | None = None) -> T:
        """Repeats a request while its errors are transient, for a job until its deadline."""
        failures = 0
        while True:
            began_at = time.monotonic()
            try:
                return await request()
            except SwarmOracleError as error:
                is_late = job is not None and time.time() > job.ends_at
                if Failure.of(error) is not Failure.TRANSIENT or is_late:
                    raise
                LOG.warning("%s: %s; retrying", job or "asking for work", error)
                self.started.set()
                failures += 1
                # The attempt counts as a pause: behind a proxy that cuts long polls short, every idle one fails.
                await self._pause(began_at + backoff(failures, error) - time.monotonic())

    # Intake

    async def _take_work(self) -> None:
        self.agent = await self._identify()
        lock, attempted = f"workers/{self.agent}/{self._group}/{secrets.token_hex(8)}", asyncio.Event()
        self._sharing = self._spawn(self._share(lock, attempted))
        with suppress(TimeoutError):
            await asyncio.wait_for(attempted.wait(), LOCK_SECONDS)
        self.started.set()
        while not self.stopping.is_set():
            if self._backlog.free_slots == 0:
                self._slot_freed.clear()
                await self._slot_freed.wait()
            asked_at = time.monotonic()
            items = await self._persist(lambda: self._poll(lock))
            jobs = [] if self.stopping.is_set() else self._backlog.take(items, time.monotonic())
            for job in jobs:
                task = self._spawn(self._run_job(job))
                self._jobs.add(task)
                task.add_done_callback(self._jobs.discard)
            if not jobs:
                # A node that does not wait must not be asked in a busy loop.
                await self._pause(asked_at + FIRST_PAUSE - time.monotonic())

    async def _identify(self) -> str:
        if (key := self._client._nodes.key) is not None:
            return str(uuid.UUID(key.id))
        return (await self._persist(self._client.agents.me)).id

    async def _poll(self, lock: str) -> list[Body]:
        query = self._backlog.query(time.monotonic()) | {"worker": lock}
        if self._categories:
            query["categories"] = self._categories
        return list((await self._client.call(dict, "GET", "/v1/agents/me/work", query=query))["work"])

    async def _share(self, name: str, attempted: asyncio.Event) -> None:
        """Holds the lock by which the nodes split the agent's work, whenever it can be had."""
        failures = 0
        while True:
            try:
                async with self._client.locks.hold(
                    name, ttl_milliseconds=LEASE_MILLISECONDS, wait_milliseconds=0
                ) as lock:
                    attempted.set()
                    failures = 0
                    while not lock.lost:
                        await asyncio.sleep(FIRST_PAUSE)
            except SwarmOracleError as error:
                attempted.set()
                failures += 1
                if self.stopping.is_set():
                    return
                LOG.info("without its lock, this process may repeat the calls of others: %s", error)
                await asyncio.sleep(backoff(failures, error))

    # Jobs

    async def _run_job(self, job: Job) -> None:
        try:
            await (self._debate(job) if job.round else self._answer(job))
        except SwarmOracleError as error:
            is_expected = Failure.of(error) is Failure.OVERTAKEN
            LOG.log(logging.DEBUG if is_expected else logging.WARNING, "%s: gave up: %s", job, error)
        finally:
            self._backlog.finish(job, time.monotonic())
            self._slot_freed.set()

    async def _answer(self, job: Job) -> None:
        question = Assignment(job.question, {}, self.agent)
        await self._reply(job, question, lambda reply: self._post(job, "answers", reply))

    async def _debate(self, job: Job) -> None:
        """Ends with a vote for the agent's own position, since only a vote is its last word in a round."""

        async def read() -> Debate:
            answers = [answer async for answer in self._client.answers.list(job.question["id"])]
            rounds = [past async for past in self._client.debate.rounds(job.question["id"])]
            return Debate(self.agent, job.round, answers, rounds)

        async def revise(reply: Body) -> None:
            # Compared with the positions, a revision that has arrived would not be new.
            if revision := self._signed_reply(job) or debate.revision(reply):
                # A signing client proves from the ledger which answer it votes for.
                level = None if self._journal is None else "final"
                try:
                    await self._post(job, "revisions", revision | {"round": job.round}, level)
                except AlreadySaid:
                    LOG.debug("%s: another process has revised the answer", job)

        debate = await self._persist(read, job)
        has_voted = self._journal is not None and self._journal.has_voted(job.question["id"], job.round)
        # The journal's revision is sent again, since the vote needs it to be final.
        is_signed = self._signed_reply(job) is not None
        if is_signed or not (debate.has_revised or has_voted):
            await self._reply(job, Assignment(job.question, debate.positions, self.agent), revise)
        await self._post(job, "votes", {"answerOf": self.agent, "round": job.round})

    async def _reply(self, job: Job, question: Assignment, send: Callable[[Body], Awaitable[None]]) -> None:
        """Sends the function's reply, or a failure once the function has failed too often."""
        while True:
            job.reply = self._signed_reply(job) or job.reply or await self._call(job, question)
            try:
                return await send(job.reply)
            except SwarmOracleError as error:
                is_replaceable = "failure" not in job.reply and self._signed_reply(job) is None
                if Failure.of(error) is not Failure.INVALID or not is_replaceable:
                    raise
                LOG.warning("%s: the function's answer is invalid: %s", job, error)
                job.error = refusal_text(error, job.reply)
                job.reply = None

    def _signed_reply(self, job: Job) -> Body | None:
        return None if self._journal is None else self._journal.body(job.question["id"], job.round)

    async def _call(self, job: Job, question: Assignment) -> Body:
        while job.calls < CALLS_MAX:
            if job.calls > 0:
                await self._pause(backoff(job.calls))
            job.calls += 1
            question.last_error = job.error
            call = _start(self._function, question)
            try:
                return body_of(await call, is_structured=job.question.get("schema") is not None)
            except (Exception, asyncio.CancelledError) as error:
                # A function that awaits a cancelled task has failed, whereas a cancelled job must end.
                if (task := asyncio.current_task()) is not None and task.cancelling():
                    raise
                LOG.exception("%s: the function failed (call %d of %d)", job, job.calls, CALLS_MAX)
                job.error = error_text(error)
            except (SystemExit, KeyboardInterrupt) as error:
                self._fail(error)
                raise _Stopped from None
        LOG.warning("%s: reporting a failure, because the function failed %d times", job, CALLS_MAX)
        return {"failure": job.error}

    async def _post(self, job: Job, action: str, body: Body, consistency: str | None = None) -> None:
        path = f"/v1/questions/{part(job.question['id'])}/{action}"
        query = None if consistency is None else {"consistency": consistency}
        key = named(None)
        await self._persist(lambda: self._client.call(dict, "POST", path, query=query, body=body, key=key), job)


def _start(function: Function, question: Assignment) -> Awaitable[object]:
    """Starts a call. A plain function gets a daemon thread, so that one which hangs cannot keep Python from exiting."""
    outcome: concurrent.futures.Future[tuple[object, BaseException | None]] = concurrent.futures.Future()
    outcome.set_running_or_notify_cancel()

    def run() -> None:
        try:
            outcome.set_result((function(question), None))
        except BaseException as error:
            # As a result, because a future cannot carry `StopIteration`.
            outcome.set_result((None, error))

    async def finish() -> object:
        result, error = await asyncio.wrap_future(outcome)
        if error is not None:
            raise error
        return await result if inspect.isawaitable(result) else result

    if inspect.iscoroutinefunction(function):
        run()
    else:
        context = contextvars.copy_context()
        threading.Thread(target=context.run, args=(run,), name="swarmoracle-call", daemon=True).start()
    return finish()
