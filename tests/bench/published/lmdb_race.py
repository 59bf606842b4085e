"""lmdb_race: one process grows the map and commits.  Another only opens the database, 25 ms after each commit."""
import contextlib
import os
import signal
import sys
import time

import lmdb  # type: ignore[import]

ROUNDS = 40
VALUE = b"x" * 65536
START = time.monotonic()


def wait_until(turn: int) -> None:
    time.sleep(max(0, START + 0.025 * turn - time.monotonic()))


def connect() -> lmdb.Environment:
    """A size of 0 keeps the size that the database has recorded, so no process requests a smaller map."""
    return lmdb.open("db", subdir=False, writemap=True, map_size=0)


def write() -> None:
    with connect() as database:
        for number in range(ROUNDS):
            wait_until(2 * number + 1)
            database.set_mapsize(database.info()["map_size"] + 2 * len(VALUE))
            with database.begin(write=True) as transaction:
                transaction.put(b"%d" % number, VALUE)
            with database.begin() as transaction:
                if any(transaction.get(b"%d" % key) != VALUE for key in range(number + 1)):
                    sys.exit("the database is damaged: a committed value differs")


lmdb.open("db", subdir=False, writemap=True, map_size=len(VALUE)).close()
if not os.fork():
    try:
        write()
    except (lmdb.CorruptedError, lmdb.PageNotFoundError) as error:
        sys.exit(f"the database is damaged: {error}")
    sys.exit()
for turn in range(2, 2 * ROUNDS, 2):
    wait_until(turn)
    with contextlib.suppress(lmdb.MapResizedError):  # the documented error if the writer grows the map meanwhile
        connect().close()
status = os.waitstatus_to_exitcode(os.wait()[1])
sys.exit("the database is damaged: the writer got SIGBUS" if status == -signal.SIGBUS else status)
