"""Passes each line of standard input to the documented receiver, through the driver that the argument names.

Prints "ack" or "retry" for each line.
"""

import json
import os
import sys
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[5] / "samples" / "python-bank"))

from connections import Database, report
from messaging import RefusedError, once, step


class SqlAlchemyDatabase(Database):
    """The sample's database interface on a session of SQLAlchemy."""

    def __init__(self):
        from sqlalchemy import create_engine, orm

        url = os.environ["DATABASE_URL"].replace("postgresql:", "postgresql+psycopg:").replace("mysql:", "mysql+pymysql:")
        self._session = orm.Session(create_engine(url))

    def query(self, sql, *values):
        from sqlalchemy import text

        parameters = {f"p{i}": value for i, value in enumerate(values)}
        result = self._session.execute(text(sql % tuple(f":{name}" for name in parameters)), parameters)
        return dict(result.mappings().one()) if result.returns_rows else {}

    def transaction(self):
        return self._session.begin()


def effect(kind, db, given):
    db.query("insert into effect (name) values (%s)", f"{kind} {given['text']}")
    db.call("escrow_send", "t", given["text"], None)
    if "fails" in given:
        raise RefusedError("refused") if given["fails"] == "refusal" else RuntimeError("failed")
    return {"booked": given["text"]}


database = {"sample": Database, "sqlalchemy": SqlAlchemyDatabase}[sys.argv[1]]()
for message in map(json.loads, sys.stdin.buffer):
    try:
        if message["topic"] == "step":
            receipt = step(database, {"do": partial(effect, "do"), "undo": partial(effect, "undo")}, message)
        else:
            receipt = once(database, "g", partial(effect, "once"), message)
        assert receipt.endswith(message["receipt"])
        print("ack")
    except Exception as error:
        report(error)
        print("retry")
