"""An open console page stays current, or shows that it is stale, while controllers die, are partitioned and return."""

import time

from testbed.clients.browser import Browser
from testbed.clients.console import Console
from testbed.hosts.regions import APPLICATION, EAST
from testbed.support.answer import DONE, expect

SECONDS = 150
HALF, REST = "the electricians are", " on their way"


def run(lab):
    lab.begin()
    # An incident to add notes to.
    lab.order("freeze", APPLICATION).must_be(DONE)
    lab.units.stop(f"shop-{EAST.name}")
    incident = lab.record("incident.opened")["id"]
    console, browser = Console(lab), Browser(lab)
    browser.open(console.address)
    browser.read("printapp", "h1")
    browser.open(f"{console.overview}incidents/{incident}")
    for story in (
        the_leader_dies_over_a_half_written_note, the_pages_own_controller_hangs, ten_elections_are_no_alarm,
        a_lost_quorum_is_said_and_over_when_it_is_back, without_controllers_the_page_says_its_age,
    ):
        lab.prove(story, browser)
    browser.end()


def the_leader_dies_over_a_half_written_note(lab, browser):
    browser.write(HALF)
    leader = lab.wait_for_leader()
    collect_alarms(browser)
    lab.cluster.kill_controller(leader)
    died = time.time()
    lab.wait_for_leader(besides=leader)
    election = time.time() - died
    wait_until_fresh(browser, besides=leader)
    expect_no_alarm(browser, election)
    print(f"fresh, with a new leader, {time.time() - died:.1f} s after the kill")
    browser.keys(REST)
    browser.press("Add the note")
    browser.read(HALF + REST, "#timeline")
    lab.cluster.start_controller(leader)
    lab.wait_until_connected()


def the_pages_own_controller_hangs(lab, browser):
    own = browser.wait_for("its controller", lambda: source(browser))
    lab.units.pause(own)
    paused = time.time()
    wait_until_fresh(browser, besides=own)
    print(f"fresh from another controller {time.time() - paused:.1f} s after its own had begun to hang")
    lab.units.resume(own)
    lab.wait_until_connected()
    lab.wait_for_leader()
    browser.write("still here")
    browser.press("Add the note")
    browser.read("still here", "#timeline")


def ten_elections_are_no_alarm(lab, browser):
    wait_until_fresh(browser)
    collect_alarms(browser)
    longest = 0.0
    for _ in range(10):
        leader, began = lab.wait_for_leader(), time.time()
        lab.units.stop(leader)
        lab.wait_for_leader(besides=leader)
        longest = max(longest, time.time() - began)
        lab.cluster.start_controller(leader)
        lab.wait_until_connected()
    expect_no_alarm(browser, longest)


def a_lost_quorum_is_said_and_over_when_it_is_back(lab, browser):
    members = [lab.etcd.name(seat.region) for seat in lab.cluster.seats[:2]]
    lab.units.kill(*members)
    lost = time.time()
    browser.read("No decisions are possible", ".alarm")
    print(f"the lost quorum was said after {time.time() - lost:.1f} s")
    expect(not browser.script("return document.querySelector('form button:enabled')"), "nothing can be pressed")
    browser.expect_usable()
    incident = browser.driver.current_url
    browser.press("See which are down")
    browser.read("etcd members", "h2")
    browser.read("failed", ".rows")
    browser.expect_usable()
    for member in members:
        lab.units.start(member)
    browser.read("3 of 3 etcd members healthy", "h1")
    browser.open(incident)
    wait_until_fresh(browser)
    browser.control("Add the note")


def without_controllers_the_page_says_its_age(lab, browser):
    browser.keys("g", "a")
    browser.read("printapp", "h1")
    for seat in lab.cluster.seats:
        lab.cluster.kill_controller(seat.id)
    browser.read("No controller has answered", ".alarm")
    expect("printapp" in browser.text("h1"), "the last that was known is still there")
    browser.expect_usable()
    for seat in lab.cluster.seats:
        lab.cluster.start_controller(seat.id)
    wait_until_fresh(browser)


def collect_alarms(browser):
    browser.script("""window.alarms = new Set()
        setInterval(() => document.querySelectorAll('.alarm:not([hidden])').forEach(one => alarms.add(one.innerText)), 100)""")


def expect_no_alarm(browser, election):
    alarms = browser.script("return [...alarms]")
    print(f"the longest election took {election:.1f} s; alarms: {alarms or 'none'}")
    # On a busy machine an election can take long enough to justify the warning.
    expect(not alarms or election > 2, f"no alarm was shown: {alarms}")


def source(browser):
    """The controller whose data the page shows."""
    return browser.text(".fresh .who").split(" ")[-1]


def wait_until_fresh(browser, besides=None):
    browser.wait_for("the page to be fresh", lambda: source(browser) not in ("", besides) and not browser.text(".alarm"))
