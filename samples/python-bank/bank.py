"""A bank that pays other banks, credits their payments once, and serves a saga step. See README.md."""

import json
import os
import sys
import threading
from contextlib import closing, suppress
from functools import partial
from typing import TypedDict

from connections import Database, repeat, report
from messaging import RefusedError, once, receive, step, verify

NAME = os.environ.get("BANK_NAME", "python-bank")
TRANSFERS = os.environ.get("BANK_TOPIC", f"{NAME}-transfers")
STEP = f"{NAME}-booking"
SAGA = f"{NAME}-payment"
ENDED = f"{SAGA}-ended"

Transfer = TypedDict("Transfer", {"id": str, "from": str, "to": str, "cents": int})


class Booking(TypedDict):
    """The command of the saga step. Negative cents are a withdrawal."""

    id: str
    owner: str
    cents: int


class SagaEnd(TypedDict):
    key: str
    complete: bool


def enter(db: Database, kind: str, entry_id: str, owner: str, cents: int) -> None:
    """Changes a balance. Only an undo may overdraw the account, because an undo cannot be refused."""
    if type(cents) is not int or (kind == "debit" and cents >= 0) or (kind == "credit" and cents <= 0):
        raise RefusedError("the amount must be whole cents, and positive in a transfer")
    account = db.query("select cents from account where owner = %s for update", str(owner))
    if not account:
        raise RefusedError(f"{owner} has no account")
    if kind != "undo" and cents < 0 and account["cents"] + cents < 0:
        raise RefusedError(f"{owner} has insufficient funds")
    db.query("update account set cents = cents + %s where owner = %s", cents, str(owner))
    db.query("insert into entry (id, kind, owner, cents) values (%s, %s, %s, %s)", entry_id, kind, owner, cents)


def pay(db: Database, topic: str, transfer: Transfer) -> None:
    with db.transaction():
        enter(db, "debit", transfer["id"], transfer["from"], -transfer["cents"])
        db.call("escrow_send", topic, json.dumps(transfer), json.dumps({"orderingKey": transfer["from"]}))


def credit(db: Database, transfer: Transfer) -> None:
    enter(db, "credit", transfer["id"], transfer["to"], transfer["cents"])


def book(db: Database, booking: Booking) -> None:
    enter(db, "do", booking["id"], booking["owner"], booking["cents"])


def reverse(db: Database, booking: Booking) -> None:
    enter(db, "undo", booking["id"], booking["owner"], -booking["cents"])


def record_outcome(db: Database, end: SagaEnd) -> None:
    db.query("insert into outcome (id, complete) values (%s, %s)", end["key"], end["complete"])


def take_order(line: str) -> str:
    """Makes a payment or starts a saga, and returns the response."""
    order_id = "?"
    try:
        order = json.loads(line)
        order_id = order["id"]
        with closing(Database()) as db:
            if "steps" in order:
                with db.transaction():
                    db.call("escrow_saga_start", SAGA, order_id, json.dumps(order["steps"]))
            elif type(order["cents"]) is not int:
                raise ValueError("a payment needs a whole number of cents")
            else:
                transfer: Transfer = {"id": order_id, "from": order["from"], "to": order["to"], "cents": order["cents"]}
                pay(db, order["topic"], transfer)
    except KeyError as error:
        return f"failed {order_id}: the order has no {error}"
    except Exception as error:
        return f"failed {order_id}: {report(error)}"
    return f"accepted {order_id}"


def main() -> None:
    if len(sys.argv) > 1 or "DATABASE_URL" not in os.environ:
        sys.exit("usage: DATABASE_URL=postgresql://USER:PASSWORD@HOST/DATABASE python3 bank.py (see README.md)")
    repeat(lambda db: receive(NAME, TRANSFERS, partial(once, db, NAME, credit)))
    repeat(lambda db: receive(STEP, STEP, partial(step, db, {"do": book, "undo": reverse})))
    repeat(lambda db: receive(ENDED, ENDED, partial(once, db, ENDED, record_outcome)))
    for group in (NAME, STEP, ENDED):
        repeat(partial(verify, group=group))
    print("ready", flush=True)
    for line in sys.stdin:
        print(take_order(line), flush=True)
    threading.Event().wait()


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        main()
