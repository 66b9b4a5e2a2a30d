"""An on-call with only the console, on a phone: a region dies, the plan needs approval, a step fails; then the failback.

REWRITE=1 regenerates the README's screenshots. SCREENS names a directory for screenshots of all screens.
"""

import select
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from testbed.clients.browser import DESK, PHONE, Browser
from testbed.clients.console import Console
from testbed.clusters.printshop import hooks
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import HOOK_STEP, PROMOTE_STEP, changed, with_planned_moves, with_steps_before_dns
from testbed.clusters.printshop.postgres import Postgres, looked_at
from testbed.clusters.printshop.world import World
from testbed.hosts.network import inside
from testbed.hosts.regions import EAST, OPERATOR, WEST
from testbed.support.answer import expect

SECONDS = 90
HOSTILE = '<script>document.title="run"</script><img src=x onerror="document.title=1"> javascript:alert(1)'


def run(testbed: World) -> None:
    repaired = testbed.directory / "repaired"
    deploy = hooks.Hook(testbed.directory, "deploy", f"""until [ -e {testbed.directory}/go-on ]; do sleep 0.2; done
        [ -e {repaired} ] && exit
        [ $HOLDFAST_ATTEMPT = 1 ] || printf '%s\\033[2J\\n' '{HOSTILE}'
        echo 'the registry does not answer'; exit 1""")
    steps = f"{PROMOTE_STEP}{HOOK_STEP.format(hook='deploy')}        needs: promote\n"
    plan = with_planned_moves(with_steps_before_dns(looked_at(PLAN), steps, "deploy"))
    testbed.build()
    Postgres(testbed)
    testbed.start_cluster(hooks.of_serving_regions(deploy=deploy))
    testbed.apply_plan(changed(plan, "mode: automatic", "mode: approval"))
    testbed.watch_until_ready()
    console, browser = Console(testbed), Browser(testbed)
    testbed.prove(the_address_lets_one_browser_in, console, browser)
    testbed.prove(a_node_of_the_map_leads_to_its_details, browser)
    killed = testbed.prove(a_phone_has_the_cause_and_the_decision_in_sight, browser)
    testbed.prove(other_sites_get_nowhere, console, browser)
    testbed.prove(one_press_says_yes, browser, killed)
    testbed.prove(the_map_shows_the_failover_in_progress, console, browser)
    testbed.prove(a_failed_step_is_read_and_retried_by_keyboard, browser, repaired, killed)
    testbed.prove(the_incident_gets_a_note_and_a_report, browser)
    testbed.prove(the_failback_needs_no_script, browser)
    testbed.prove(what_is_too_much_is_closed, console)
    testbed.prove(a_page_without_its_console_says_so, console, browser)
    browser.end()


def the_address_lets_one_browser_in(testbed: World, console: Console, browser: Browser) -> None:
    browser.open(console.overview)
    browser.read("Sign in")
    browser.expect_usable()
    browser.open(console.address)
    browser.read("Customers can use printapp")
    expect(browser.driver.current_url == console.overview, f"the code has left the address: {browser.driver.current_url}")
    expect(browser.script("return document.cookie") == "", "no script can read the cookie")


def wait_for_node(browser: Browser, node: str, words: str) -> None:
    """Waits until the visible diagram shows this for a node whose ID begins with `node`."""
    code = """return [...document.querySelectorAll('.map')].filter(one => one.checkVisibility())
        .flatMap(one => [...one.querySelectorAll(`[id*=":${arguments[0]}"]`)]).map(one => one.ariaLabel).join()"""
    browser.wait_for(f"the map to say '{words}' of {node}", lambda: words in browser.script(code, node))


def a_node_of_the_map_leads_to_its_details(testbed: World, browser: Browser) -> None:
    wait_for_node(browser, f"database/{EAST.name}", "(primary): healthy")
    wait_for_node(browser, f"replication/{WEST.name}", "(lag ")
    browser.driver.find_element("id", f"desktop:database/{WEST.name}/main").click()
    browser.read(f"database main in {WEST.name}: healthy", "h1")
    browser.read(f"replication from {EAST.name}", ".node-facts")
    browser.expect_usable()
    browser.keys("g", "a")
    browser.read("Customers can use printapp")


def a_phone_has_the_cause_and_the_decision_in_sight(testbed: World, browser: Browser) -> float:
    browser.show(PHONE)
    killed = time.time()
    testbed.cluster.kill_region(EAST)
    browser.control("Yes")
    print(f"the question was on the page {time.time() - killed:.1f} s after the region had died")
    answers = {"h1": "Customers cannot use printapp", ".lead": f"{EAST.name} is down",
               "#decision": "of writes", "#decision form button": "Yes"}
    for selector, words in answers.items():
        browser.read(words, selector)
    browser.wait_for("all answers to be in sight", lambda: all(map(browser.is_in_sight, answers)))
    browser.read("No runbook", "#did")
    wait_for_node(browser, f"region/{EAST.name}", "failed, root cause")
    browser.picture("console-phone")
    browser.expect_usable()
    return killed


def other_sites_get_nowhere(testbed: World, console: Console, browser: Browser) -> None:
    """A site on another port of the same host, which even knows the console's path, form and token."""
    form = browser.script("return document.querySelector('#decision form').outerHTML").replace('action="/', f'action="{base(console)}/')
    form = form.replace(' disabled=""', "")
    cookies = []

    class Site(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            cookies.append(self.headers.get("cookie"))
            self.send_response(200)
            self.send_header("content-type", "text/html")
            self.end_headers()
            self.wfile.write(f'{form}<iframe src="{console.overview}"></iframe>'.encode())

        def log_message(self, *_: object) -> None:
            pass

    site = ThreadingHTTPServer(("127.0.0.1", 0), Site)
    threading.Thread(target=site.serve_forever, daemon=True).start()
    browser.open(f"http://127.0.0.1:{site.server_port}/")
    browser.driver.switch_to.frame(0)
    expect("printapp" not in browser.text(), "its frame stays empty")
    browser.driver.switch_to.default_content()
    browser.driver.execute_async_script("""const form = document.forms[0]
        fetch(form.action, {method: 'POST', mode: 'no-cors', credentials: 'include', body: new URLSearchParams(new FormData(form))})
          .catch(() => {}).then(() => arguments[0]())""")
    browser.press("Yes")
    browser.read("nothing was done")
    expect(len(testbed.ask("status")["questions"]) == 1, "the question is still open")
    expect(cookies and not any(cookies), f"it has got no cookie: {cookies}")
    browser.open(console.overview)
    browser.driver.execute("getLog", {"type": "browser"})


def base(console: Console) -> str:
    return f"http://127.0.0.1:{console.port}"


def one_press_says_yes(testbed: World, browser: Browser, killed: float) -> None:
    browser.show(PHONE)
    browser.press("Yes")
    browser.read("is approved")
    answer = testbed.record("question.answered", since=killed)
    expect((answer["isApproved"], answer["by"]) == (True, OPERATOR), f"who said yes: {answer}")


def the_map_shows_the_failover_in_progress(testbed: World, console: Console, browser: Browser) -> None:
    browser.show((DESK[0], 740))
    browser.open(console.overview)
    wait_for_node(browser, f"database/{WEST.name}", "(primary)")
    wait_for_node(browser, f"region/{EAST.name}", "root cause")
    expect(browser.is_in_sight(".desktop .move"), "the page opens with the arrow of the move")
    browser.picture("console-map")
    (testbed.directory / "go-on").touch()


def a_failed_step_is_read_and_retried_by_keyboard(testbed: World, browser: Browser, repaired, killed: float) -> None:
    browser.control("Retry deploy")
    wait_for_node(browser, "dns/", f"points to {EAST.name}")
    for words in "the step runs again", "the remaining steps run without deploy", "does not go back":
        browser.read(words, "#decision")
    browser.keys("g", "a")
    browser.wait_for("the page to be loaded again", lambda: "is approved" not in browser.text() and browser.control("Retry deploy"))
    browser.show(DESK)
    browser.picture("console-desk")
    browser.expect_usable()
    browser.press_by_keyboard("Retry deploy")
    browser.read(HOSTILE, ".lead")
    for link, words in ("Skip deploy", "Your reason"), (EAST.name, "0 of 2 agents report"), ("printapp-1", HOSTILE):
        browser.press_by_keyboard(link)
        browser.read(words)
        browser.expect_usable()
        expect(not browser.script("return document.querySelector('main :is(script, img)')"), "what a hook prints stays text")
        browser.keys("g", "a")
        browser.read("Waiting for")
    repaired.touch()
    browser.press_by_keyboard("Retry deploy")
    testbed.expect_move(WEST, killed)
    browser.read("Customers can use printapp", "h1")
    wait_for_node(browser, "dns/", f"points to {WEST.name}")


def the_incident_gets_a_note_and_a_report(testbed: World, browser: Browser) -> None:
    browser.keys("g", "i")
    browser.read("incident", "h1")
    browser.expect_usable()
    browser.press("INC-1")
    wait_for_node(browser, "dns/", f"points to {EAST.name}")
    note = f"-- Zoë has called: 50% & more\n{HOSTILE}"
    browser.write(note)
    browser.press("Add the note")
    browser.read(note, "#timeline")
    expect(any(note in entry["text"] for entry in testbed.ask("incidents", "show", "INC-1")["timeline"]), "it is in the journal")
    browser.expect_usable()
    browser.press("Report")
    browser.read(HOSTILE, ".report")
    browser.expect_usable()


def the_failback_needs_no_script(testbed: World, browser: Browser) -> None:
    browser.keys("g", "a")
    browser.press("Fail back to it")
    browser.read("Dry run: it is denied")
    expect(not browser.script("return document.querySelector('form button:enabled')"), "a denied move cannot be pressed")
    browser.write("half a reason")
    browser.expect_usable()
    testbed.cluster.start_region(EAST)
    browser.read("holdfast-agent database rejoin main", "#dry-run")
    inside(EAST, testbed.cluster.binaries / "holdfast-agent", "database", "rejoin", "main", "--config",
           testbed.directory / f"{EAST.agents[0]}.yaml")
    testbed.wait_until_movable()
    browser.read("Dry run: it is allowed")
    expect(browser.script("return document.querySelector('label input').value") == "half a reason", "what was typed stays")
    console, plain = Console(testbed), Browser(testbed, has_scripts=False)
    plain.open(console.address)
    plain.write(console.address, "code")
    plain.press("Sign in")
    plain.press("Fail back to it")
    plain.write("home again")
    began = time.time()
    plain.press(f"Fail back printapp to {EAST.name}")
    testbed.expect_move(EAST, began)
    cause = testbed.record("failover.proposalOpened", since=began)["cause"]["failback"]
    expect(cause["reason"] == "home again", f"the reason is in the journal: {cause}")
    plain.read("Customers can use printapp", "h1")
    plain.end()
    browser.wait_for("the other page to take no command for a move that is over",
                     lambda: not browser.script("return document.querySelector('form button:enabled')"))


def what_is_too_much_is_closed(testbed: World, console: Console) -> None:
    def answer(request: bytes) -> bytes:
        with socket.create_connection(("127.0.0.1", console.port), 60) as connection:
            try:
                connection.sendall(request)
                return connection.recv(100)
            except ConnectionError:
                return b""

    path = console.overview.removeprefix(base(console))
    head = f"GET {path} HTTP/1.1\r\nhost: 127.0.0.1:{console.port}\r\n".encode()
    expect(b" 401 " in answer(head + b"\r\n"), "an ordinary request is answered")
    for more in b"a: b\r\n" * 10_000 + b"\r\n", b"a: " + b"b" * 70_000 + b"\r\n\r\n", b"content-length: 3000000\r\n\r\n" + bytes(3_000_000):
        expect(b" 401 " not in answer(head + more), f"a request of {len(more)} bytes is not examined")
    crowd = [socket.create_connection(("127.0.0.1", console.port), 60) for _ in range(300)]
    expect(b" 401 " in answer(head + b"\r\n"), "idle connections lock no one out")
    expect(not select.select(crowd[-1:], [], [], 0)[0] and crowd[0].recv(1) == b"", "only the longest idle ones are closed")
    for connection in crowd:
        connection.close()


def a_page_without_its_console_says_so(testbed: World, console: Console, browser: Browser) -> None:
    browser.open(f"{console.overview}incidents/INC-1")
    browser.control("Add the note")
    expect(console.program.stop() == 0, "the console ends with 0")
    browser.read("No update for", ".alarm")
    expect(not browser.script("return document.querySelector('form button:enabled')"), "nothing can be pressed")
