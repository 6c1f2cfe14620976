"""Connects to the database and to the HTTP port, and reconnects after a failure."""

import logging
import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

import psycopg
import pymysql
import requests

CONNECT_TIMEOUT_S = 10
RESPONSE_TIMEOUT_S = 40  # longer than a long poll
RECONNECT_DELAY_S = 1

_thread = threading.local()


class Database:
    """A connection to the PostgreSQL, MySQL or MariaDB that DATABASE_URL names, for one thread."""

    def __init__(self) -> None:
        url = os.environ["DATABASE_URL"]
        self._connection: psycopg.Connection[Any] | pymysql.Connection[Any]
        if url.startswith("mysql:"):
            parts = urlsplit(url)
            options: dict[str, Any] = dict(parse_qsl(parts.query))
            self._connection = pymysql.connect(
                host=parts.hostname,
                port=parts.port or 3306,
                user=unquote(parts.username or ""),
                password=unquote(parts.password or ""),
                database=parts.path[1:],
                autocommit=True,
                connect_timeout=CONNECT_TIMEOUT_S,
                **options,
            )
        else:
            self._connection = psycopg.connect(url, autocommit=True, connect_timeout=CONNECT_TIMEOUT_S)

    def query(self, sql: str, *values: object) -> dict[str, Any]:
        """Runs a statement, and returns its first row, which is empty if there is none."""
        with self._connection.cursor() as cursor:
            cursor.execute(sql, values)
            if cursor.description and (row := cursor.fetchone()):
                return {str(column[0]): value for column, value in zip(cursor.description, row, strict=True)}
            return {}

    def call(self, procedure: str, *values: object) -> dict[str, Any]:
        """Calls a stored procedure, and returns its result."""
        return self.query(f"call {procedure}({', '.join(['%s'] * len(values))})", *values)

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Commits after the block, or rolls back if the block raises an exception."""
        self.query("begin")
        try:
            yield
        except BaseException:
            self.query("rollback")
            raise
        self.query("commit")

    def close(self) -> None:
        self._connection.close()


def post(group: str, route: str, **body: object) -> Any:
    """Posts JSON to a route of a consumer group at ESCROWMQ_URL, and returns the response."""
    if not hasattr(_thread, "session"):
        _thread.session = requests.Session()
        if user := os.environ.get("ESCROWMQ_USER"):
            _thread.session.auth = (user.encode(), os.environ.get("ESCROWMQ_SECRET", "").encode())
    server = os.environ.get("ESCROWMQ_URL", "http://127.0.0.1:8082").rstrip("/")
    timeouts = (CONNECT_TIMEOUT_S, RESPONSE_TIMEOUT_S)
    response = _thread.session.post(f"{server}/api/v1/groups/{group}/{route}", json=body, timeout=timeouts)
    if not response.ok:
        raise requests.HTTPError(f"{group}/{route}: {response.status_code} {response.text}")
    return response.json()


def report(error: Exception) -> str:
    """Logs an error, and returns its description in one line."""
    logging.warning("%r", error)
    return " ".join(str(error).split())[:500] or type(error).__name__


def repeat(work: Callable[[Database], None]) -> None:
    """Repeats the work in a thread with its own connection, until the process ends."""

    def run() -> None:
        while True:
            try:
                with closing(Database()) as db:
                    while True:
                        db.query("select 1")  # no work begins while the database is down
                        work(db)
            except Exception as error:
                report(error)
                time.sleep(RECONNECT_DELAY_S)

    threading.Thread(target=run, daemon=True).start()
