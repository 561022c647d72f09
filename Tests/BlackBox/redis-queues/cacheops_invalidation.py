"""django-cacheops drops the queries that a write at another port affects. Usage: cacheops_invalidation.py PORT PORT"""

import multiprocessing
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor

import django
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.db import connection


def set_up(port, database):
    settings.configure(
        DEBUG=True,
        INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "cacheops"],
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": database}},
        CACHEOPS_REDIS=f"redis://127.0.0.1:{port}/0",
        CACHEOPS={"auth.user": {"ops": "all", "timeout": 600}},
    )
    django.setup()


def family(name):
    """Returns the users with a last name, and where they came from."""
    before = len(connection.queries)
    users = sorted(user.username for user in apps.get_model("auth.User").objects.filter(last_name=name))
    return users, "database" if len(connection.queries) > before else "cache"


def main(database):
    set_up(sys.argv[1], database)
    call_command("migrate", verbosity=0)
    users = apps.get_model("auth.User").objects
    # A process has only one setting for Redis.
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn"), set_up, (sys.argv[2], database)) as reader:

        def expect(name, *expected):
            actual = reader.submit(family, name).result()
            assert actual == expected, f"{name}: got {actual}, expected {expected}"

        users.create(username="ada", last_name="Byron")
        expect("Byron", ["ada"], "database")
        expect("Byron", ["ada"], "cache")
        expect("Turing", [], "database")
        users.create(username="alan", last_name="Turing")
        expect("Turing", ["alan"], "database")
        expect("Byron", ["ada"], "cache")
        call_command("invalidate", "auth.user")
        expect("Byron", ["ada"], "database")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        main(f"{folder}/users.sqlite")
