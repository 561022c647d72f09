"""Django's own cache backend and django-redis, with their default settings. Usage: django_caches.py PORT…"""

import sys
from itertools import count

import django
from django.conf import settings
from django.core.cache import caches
from django.http import HttpResponse
from django.test import Client
from django.urls import path
from django.views.decorators.cache import cache_page

# Both backends write to the first server, and read from the others. The databases are those of their manuals.
servers = [f"redis://127.0.0.1:{port}" for port in sys.argv[1:]]
settings.configure(
    ALLOWED_HOSTS=["testserver"],
    CACHES={
        "default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": servers},
        "django-redis": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": [f"{url}/1" for url in servers]},
    },
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    ROOT_URLCONF=__name__,
    SECRET_KEY="for this test",
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
)
django.setup()
renderings = count(1)


@cache_page(1000)
def article(request):
    return HttpResponse(str(next(renderings)))


def visit(request, action):
    """Counts the visits of a session. Django's login changes the key of the session, and its logout flushes it."""
    if action == "login":
        request.session.cycle_key()
    elif action == "logout":
        request.session.flush()
    request.session["visits"] = request.session.get("visits", 0) + 1
    return HttpResponse(str(request.session["visits"]))


urlpatterns = [path("article", article), path("<action>", visit)]


def expect(actual, expected, what):
    if actual != expected:
        sys.exit(f"{what}: got {actual!r}, expected {expected!r}")


def visits(browser, *actions):
    return [int(browser.get(f"/{action}").content) for action in actions]


def sessions():
    alice, bob = Client(), Client()
    expect(visits(alice, "page", "page") + visits(bob, "page"), [1, 2, 1], "two sessions")
    bob.cookies["sessionid"] = alice.cookies["sessionid"].value
    expect(visits(alice, "login", "page"), [3, 4], "a session after a login")
    expect(visits(bob, "page"), [1], "the key from before the login")
    expect(visits(alice, "logout", "page"), [1, 2], "a session after a logout")


def cache_interface(cache, other):
    """Uses all that Django asks of a backend. The other cache has another database."""
    expect([cache.add("hits", 1), cache.add("hits", 5)], [True, False], "add")
    expect([cache.incr("hits"), cache.decr("hits", 3)], [2, -1], "incr")
    expect([cache.touch("hits", None), cache.delete("hits"), cache.touch("hits")], [True, True, False], "touch")
    expect([cache.get_or_set("user", {"id": 1}), cache.get_or_set("user", None)], [{"id": 1}] * 2, "get_or_set")
    expect([cache.incr_version("user"), cache.has_key("user"), cache.has_key("user", 2)], [2, False, True], "versions")
    for key, value in {"a": 1, "b": [2], "c": "three"}.items():
        cache.set(key, value)
    cache.delete_many(["a", "absent"])
    expect(cache.get_many(["a", "b", "c"]), {"b": [2], "c": "three"}, "get_many and delete_many")
    other.set("kept", 1)
    cache.clear()
    expect([cache.get_many(["b", "c"]), other.get("kept")], [{}, 1], "clear")


def extensions(cache):
    """Uses what django-redis adds."""
    for key in "page:1", "page:2", "other":
        cache.set(key, 1, timeout=1000)
    expect([900 < cache.ttl("page:2") <= 1000, cache.persist("other"), cache.ttl("other")], [True, True, None], "ttl")
    expect([sorted(cache.keys("page:*")), sorted(cache.iter_keys("page:*"))], [["page:1", "page:2"]] * 2, "keys")
    with cache.lock("job"):
        expect(cache.lock("job").acquire(blocking=False), False, "a lock that is held")
    expect(cache.lock("job").locked(), False, "a lock that is released")
    expect([cache.sadd("tags", "a", "b"), cache.srem("tags", "a"), cache.smembers("tags")], [2, 1, {"b"}], "a set")


expect(visits(Client(), "article", "article", "article?page=2", "article"), [1, 1, 2, 1], "cache_page")
sessions()
cache_interface(caches["default"], caches["django-redis"])
cache_interface(caches["django-redis"], caches["default"])
extensions(caches["django-redis"])
