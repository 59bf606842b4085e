"""mariadb_adapter.py NODES: runs the transactions of `kvload --stay --mix append` at one of the nodes."""
import os
import sys

import pymysql
from pymysql.constants import ER

ABORTED = (ER.LOCK_DEADLOCK, ER.CHECKREAD)
APPEND = "insert into lists values (%s, %s) on duplicate key update v = concat(v, ',', values(v))"


def transaction(cursor, words):
    """Runs the steps "read KEY" and "append KEY VALUE", and returns the lists that were read."""
    lists = []
    for step in words:
        key = next(words)
        if step == "append":
            cursor.execute(APPEND, (key, next(words)))
        elif cursor.execute("select v from lists where k = %s", key):
            lists.append(f"[{cursor.fetchone()[0]}]")
        else:
            lists.append("[]")
    cursor.execute("commit")
    return lists


def main():
    node = int(os.environ["FAULTLINE_CLIENT"]) % int(sys.argv[1]) + 1
    server = pymysql.connect(host=f"n{node}", user="root", database="test", defer_connect=True)
    for line in sys.stdin:
        try:
            if not server.open:
                server.connect()
            print("ok", *transaction(server.cursor(), iter(line.split()[1:])), flush=True)
        except pymysql.MySQLError as error:
            if server.open:
                server.close()  # rolls the transaction back
            print("fail" if error.args[0] in ABORTED else "unknown", flush=True)


main()
