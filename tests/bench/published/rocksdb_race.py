"""rocksdb_race: one thread ingests files with new keys.  Another reads the next key twice through a snapshot."""
import ctypes
import os
import sys
import threading
import time
from typing import Any

KEYS = [b"%03d" % number for number in range(20)]
library = ctypes.CDLL("librocksdb.so.7.8")


def call(name: str, *arguments: Any) -> ctypes.c_void_p:
    """Calls a function of the C API.  A function that cannot fail ignores the last argument."""
    function, error = getattr(library, "rocksdb_" + name), ctypes.c_char_p()
    function.restype = ctypes.c_void_p
    result = function(*arguments, ctypes.byref(error))
    if error.value:
        fail(error.value.decode())
    return ctypes.c_void_p(result)


def fail(why: str) -> None:
    print(why, file=sys.stderr, flush=True)
    os._exit(1)


def ingest() -> None:
    while KEYS:
        time.sleep(0.003)
        writer, path = call("sstfilewriter_create", call("envoptions_create"), options), KEYS[-1] + b".sst"
        call("sstfilewriter_open", writer, path)
        call("sstfilewriter_put", writer, KEYS[-1], ctypes.c_size_t(3), b"v", ctypes.c_size_t(1))
        call("sstfilewriter_finish", writer)
        paths = (ctypes.c_char_p * 1)(path)
        call("ingest_external_file", database, paths, ctypes.c_size_t(1), call("ingestexternalfileoptions_create"))
        KEYS.pop()


def has_key(key: bytes) -> bool:
    return bool(call("get", database, reading, key, ctypes.c_size_t(len(key)), ctypes.byref(ctypes.c_size_t())))


options, reading = call("options_create"), call("readoptions_create")
call("options_set_create_if_missing", options, 1)
database = call("open", options, b"db")
threading.Thread(target=ingest).start()
while next_keys := KEYS[-1:]:
    snapshot = call("create_snapshot", database)
    call("readoptions_set_snapshot", reading, snapshot)
    had_key = has_key(next_keys[0])
    time.sleep(0.002)
    if has_key(next_keys[0]) != had_key:
        fail("a snapshot has changed between two reads")
    call("release_snapshot", database, snapshot)
    time.sleep(0.002)
os._exit(0)
