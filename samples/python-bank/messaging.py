"""Receives messages over HTTP, and applies each one once through the SQL routines."""

import json
import time
from collections.abc import Callable
from typing import Any

from connections import Database, post, report

Message = dict[str, Any]
Effect = Callable[[Database, Any], object]


def receive(group: str, topic: str, handle: Callable[[Message], str]) -> None:
    """Waits for one message, and acknowledges it with the receipt that the handler has returned."""
    for message in post(group, "receive", topic=topic, max=1, ordered=True, waitMs=20_000, leaseMs=10_000)["messages"]:
        try:
            post(group, "ack", receipts=[handle(message)])
        except Exception as error:
            post(group, "retry", receipts=[message["receipt"]], error=report(error))


def once(db: Database, group: str, effect: Effect, message: Message) -> str:
    """Applies the effect, unless the group has already processed the message."""
    with db.transaction():
        if is_new := bool(db.call("escrow_inbox_begin", group, json.dumps(message))["is_new"]):
            effect(db, json.loads(message["body"]))
        db.call("escrow_inbox_finish", is_new)
        return str(db.call("escrow_inbox_receipt", group, message["uniqueId"], message["receipt"])["receipt"])


def verify(db: Database, group: str) -> None:
    """Shows the server once a second that the database still has the acknowledged messages."""
    checks = None
    while True:
        with db.transaction():
            result = db.call("escrow_verify", json.dumps(checks))["report"]
        checks = post(group, "verify", report=result)
        time.sleep(1)


class RefusedError(Exception):
    """A business reason against a step. The saga's earlier steps are undone."""


def step(db: Database, actions: dict[str, Effect], message: Message) -> str:
    """Runs the action "do" or "undo" if it is due, and replies in the same transaction."""
    try:
        with db.transaction():
            action = db.call("escrow_step_begin", json.dumps(message))["action"]
            answer = None if action == "none" else actions[action](db, json.loads(message["body"])["command"])
            db.call("escrow_step_finish", json.dumps(message), action, json.dumps(answer))
            return str(db.call("escrow_step_receipt", json.dumps(message))["receipt"])
    except Exception as error:
        reply = "escrow_step_refuse" if isinstance(error, RefusedError) else "escrow_step_fail"
        with db.transaction():
            db.call(reply, json.dumps(message), report(error))
        return str(message["receipt"])
