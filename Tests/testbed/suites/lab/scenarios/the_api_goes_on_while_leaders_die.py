"""The leader is killed every ten seconds. An API client and a browser, each using one controller, get every response."""

import json
import threading
import time

from testbed.clients.api import API, Caller, add_token
from testbed.clients.browser import Browser
from testbed.clients.console import Console
from testbed.hosts.regions import APPLICATION
from testbed.support.answer import DONE, expect

SECONDS = 130
KILLS, PERIOD = 6, 10


def run(lab):
    lab.begin()
    follower = next(seat for seat in lab.cluster.seats if seat.id != lab.wait_for_leader())
    caller = Caller(API(lab, of=follower).port, add_token(lab, "ci", "act"))
    console, browser = Console(lab, "--controller", follower.address), Browser(lab)
    browser.open(console.address)
    browser.read(APPLICATION, "h1")
    lab.prove(all_is_answered_and_each_command_is_done_once, caller, browser)
    browser.end()


def all_is_answered_and_each_command_is_done_once(lab, caller, browser):
    is_over, replies, records, commands = threading.Event(), [], [], []

    def timed(*request, **headers):
        began = time.monotonic()
        replies.append((caller.ask(*request, **headers), time.monotonic() - began))

    def ask():
        while not is_over.wait(0.2):
            for path in "/status", "/readiness", "/incidents":
                timed(path)

    def send():
        while not is_over.wait(0.1):
            commands.append(f"command {len(commands)}")
            timed("/actions", {"text": commands[-1], "owner": "jane", "due": "2099-01-01"})

    def follow():
        for event in caller.events("?after=0"):
            if event["event"] == "record":
                records.append(json.loads(event["data"]))

    threading.Thread(target=follow, daemon=True).start()
    programs = [threading.Thread(target=one, daemon=True) for one in (ask, send)]
    for program in programs:
        program.start()
    for number in range(KILLS):
        began, leader = time.monotonic(), lab.wait_for_leader()
        lab.cluster.kill_controller(leader)
        browser.press(("Readiness", "Agents", "Journal")[number % 3])
        browser.read(("failover", "agents are healthy", "Journal")[number % 3], "h1")
        lab.wait_for_leader(besides=leader)
        lab.cluster.start_controller(leader)
        lab.wait_until_connected()
        lab.go_on(max(0, began + PERIOD - time.monotonic()))
    is_over.set()
    for program in programs:
        program.join()
    times = sorted(took for _, took in replies)
    print(f"{len(replies)} requests, {len(commands)} of them commands: answered in {times[len(times) // 2]:.2f} s, at the most {times[-1]:.1f} s")
    failed = [reply.text for reply, _ in replies if reply.status != 200]
    expect(not failed, f"all were answered, but {len(failed)}: {failed[:2]}")
    noted = [one["text"] for one in lab.operate("actions", "--output", "json").must_be(DONE).view["actions"]]
    expect(sorted(noted) == sorted(commands), f"each command was done once: {len(noted)} of {len(commands)}")
    end = caller.ask("/controllers").view["position"]
    lab.wait_for("the stream to reach the end", lambda: len(records) >= end)
    expect([one["position"] for one in records[:end]] == list(range(1, end + 1)), "the stream has each record once, in order")
