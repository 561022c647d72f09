"""Usage: sessions.py before|during|after. Uses Flask-Session at both sites, around a cut.

The application is the same at both sites. The browsers' cookies are kept in the current folder.
"""

import sys
from pathlib import Path

import flask
import flask_session
from clients import await_agreement, east, expect, west


def application(node):
    app = flask.Flask(__name__)
    # By default, every request writes its session again. That would undo a logout which has not yet arrived.
    app.config.update(SESSION_TYPE="redis", SESSION_REDIS=node.connect(2), SESSION_REFRESH_EACH_REQUEST=False)
    flask_session.Session(app)

    @app.get("/<action>/<user>")
    def handle(action, user):
        if action == "login":
            flask.session["user"] = user
        if action == "logout":
            flask.session.clear()
        return flask.session.get("user", "nobody")

    return app


here, there = application(east[1]), application(west[1])


def visit(app, action, user):
    """Returns who is logged in. The cookie is kept after a logout, so that only the store can end the session."""
    browser, cookie = app.test_client(), Path(f"{user}.cookie")
    if cookie.exists():
        browser.set_cookie("session", cookie.read_text())
    response = browser.get(f"/{action}/{user}")
    expect(response.status_code, 200, f"the status of {user}'s {action}")
    if action == "login":
        cookie.write_text(browser.get_cookie("session").value)
    return response.text


def are_known(app, **users):
    for user, is_known in users.items():
        expect(visit(app, "page", user), user if is_known else "nobody", "the user of the session")


def await_sessions():
    await_agreement(f"session:{cookie.read_text()}" for cookie in Path().glob("*.cookie"))


def before():
    visit(here, "login", "ann")
    visit(there, "login", "bob")
    await_sessions()
    for app in here, there:
        are_known(app, ann=True, bob=True)


def during():
    visit(here, "login", "cat")
    visit(there, "login", "dan")
    visit(here, "logout", "bob")
    are_known(here, ann=True, bob=False, cat=True, dan=False)
    are_known(there, ann=True, bob=True, cat=False, dan=True)


def after():
    await_sessions()
    for app in here, there:
        are_known(app, ann=True, bob=False, cat=True, dan=True)


globals()[sys.argv[1]]()
