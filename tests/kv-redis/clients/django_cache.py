"""Uses Django with django-redis for a cache and a login session. The argument is the server's URL."""
import sys
import time

from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import cache

BACKEND = {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": sys.argv[1], "TIMEOUT": 86400}
settings.configure(SECRET_KEY="test", CACHES={"default": BACKEND})

session = SessionStore()
session["name"] = "guest"
session.create()
assert SessionStore(session.session_key)["name"] == "guest"

# This is one MULTI with a SET for each key.
pages = {f"page{number}": {"number": number} for number in range(2000)}
cache.set_many(pages)
assert cache.get_many(pages) == pages

start = time.monotonic()
assert cache.touch("page0", 1)
while not cache.add("page0", "again"):
    time.sleep(0.05)
assert time.monotonic() - start >= 1
