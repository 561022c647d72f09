"""Django keeps its sessions in the cache, with the default settings. Usage: django_sessions.py PORT…"""

import sys

import django
from django.conf import settings
from django.core.cache import cache
from django.http import HttpRequest, HttpResponse
from django.test import Client
from django.urls import path

# Django writes to the first server, and reads from the others.
servers = [f"redis://127.0.0.1:{port}" for port in sys.argv[1:]]
settings.configure(
    ALLOWED_HOSTS=["testserver"],
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": servers}},
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    ROOT_URLCONF=__name__,
    SECRET_KEY="for this test",
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
)
django.setup()


def visit(request: HttpRequest, action: str) -> HttpResponse:
    """Counts the visits of a session. Django's login changes the key of the session, and its logout flushes it."""
    if action == "login":
        request.session.cycle_key()
    elif action == "logout":
        request.session.flush()
    request.session["visits"] = request.session.get("visits", 0) + 1
    return HttpResponse(str(request.session["visits"]))


def expect(actual: object, expected: object, what: str) -> None:
    if actual != expected:
        sys.exit(f"Django {django.__version__}, {what}: got {actual!r}, expected {expected!r}")


def visits(browser: Client, *actions: str) -> list[int]:
    return [int(browser.get(f"/{action}").content) for action in actions]


urlpatterns = [path("<action>", visit)]
alice, bob = Client(), Client()
expect(visits(alice, "page", "page") + visits(bob, "page"), [1, 2, 1], "two sessions")
bob.cookies["sessionid"] = alice.cookies["sessionid"].value
expect(visits(alice, "login", "page"), [3, 4], "a session after a login")
expect(visits(bob, "page"), [1], "the key from before the login")
expect(visits(alice, "logout", "page"), [1, 2], "a session after a logout")

expect([cache.add("hits", 1), cache.add("hits", 5), cache.incr("hits"), cache.decr("hits", 3)], [1, 0, 2, -1], "incr")
expect([cache.touch("hits", None), cache.delete("hits"), cache.touch("hits")], [True, True, False], "touch and delete")
