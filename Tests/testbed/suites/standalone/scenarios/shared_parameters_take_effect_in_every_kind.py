"""Several kinds accept the same parameter, and each may forget it. Each runs without and with it, and the result must differ."""

import base64
import json
import ssl
import threading
from collections import defaultdict
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from testbed.support.answer import expect
from testbed.support.catalog import parameters

SECONDS = 6
PLAIN, SECURE = 9180, 9143
#: What each kind needs in any case. Its requests go to PLACE, which names the trial.
WEB, AWS = {"url": f"https://127.0.0.1:{SECURE}/PLACE", "trust_file": "HOME/site.crt"}, {"endpoint": f"http://127.0.0.1:{PLAIN}/PLACE"}
BASES = {
    "check http": WEB,
    "step http.verify": WEB,
    "check cloudwatch.alarm": AWS | {"alarm": "a"},
    "check cloudwatch.metric": AWS | {"namespace": "n", "metric": "m", "above": 1},
    "check cloudwatch.logs": AWS | {"group": "g", "pattern": "p"},
    "check cloudfront": AWS | {"distribution": "E1"},
    "channel webhook": {"url": f"http://127.0.0.1:{PLAIN}/PLACE"},
    "channel ntfy": {"url_file": "HOME/PLACE.url"},
}
#: These need a cluster, a hosted zone or a mail server, and are not tried here.
UNTRIED = {"check route53.steering", "dns-provider route53", "channel email"}
LOGIN = "ada:example"
#: The value of each parameter, and what must then appear in the requests or the result.
VALUES = {
    "statuses": ([404], "expected 404"),
    "contains": ("absent", "does not contain"),
    "trust_file": ("HOME/other.crt", "certificate"),
    "certificate_days_left": (30, "certificate expires"),
    "credentials_file": ("HOME/login", base64.b64encode(LOGIN.encode()).decode()),
    "profile": ("other", "Credential=OTHER"),
    "aws_region": ("eu-north-1", "/eu-north-1/"),
}
AWS_VALUES = VALUES | {"credentials_file": ("HOME/keys", "Credential=FILE")}
PROFILE = "[{}]\naws_access_key_id = {}\naws_secret_access_key = example\n"


def run(laptop):
    laptop.do("mkdir .aws")
    laptop.write(".aws/credentials", PROFILE.format("default", "DEFAULT") + PROFILE.format("other", "OTHER"))
    laptop.write("keys", PROFILE.format("default", "FILE"))
    laptop.write("login", LOGIN)
    for name in "site", "other":
        laptop.do(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN={name} "
                  f"-addext subjectAltName=IP:127.0.0.1 -keyout {name}.key -out {name}.crt")
    seen = defaultdict(str)
    serve(laptop, seen)

    shared = {kind: [name for name in names if name in VALUES] for kind, names in parameters().items()}
    expect({kind for kind, names in shared.items() if names} == {*BASES, *UNTRIED}, "BASES has every kind with such a parameter")
    trials = [(kind, name) for kind in BASES for name in [None, *shared[kind]]]
    places = {trial: f"t{number:02}" for number, trial in enumerate(trials)}
    for place in places.values():
        laptop.write(f"{place}.url", f"http://127.0.0.1:{PLAIN}/{place}/topic")
    laptop.write("shop.yaml", json.dumps(plan(places)).replace("HOME", str(laptop.home)))
    ready = laptop.type("holdfast ready shop.yaml --output json").view[0]
    drill = laptop.type("holdfast drill run shop.yaml all --output json").view
    for place in places.values():
        seen[place] += "".join(note for note in ready["notes"] if f"check {place} " in note)
    for step in drill["steps"]:
        seen[step["id"]] += step.get("reason", "") if step["state"] == "failed" else ""

    ignored = []
    for kind, name in trials:
        without = seen[places[kind, None]]
        expect(without, f"{kind} has sent a request")
        if name and not (effect(kind, name)[1] in seen[places[kind, name]] and effect(kind, name)[1] not in without):
            ignored.append(f"{name} of {kind}")
    expect(not ignored, f"these take effect: {', '.join(ignored)}")


def effect(kind, name):
    return (AWS_VALUES if "endpoint" in BASES[kind] else VALUES)[name]


def plan(places):
    checks, channels, steps = {}, {}, []
    for (kind, name), place in places.items():
        noun, uses = kind.split()
        given = BASES[kind] | ({name: effect(kind, name)[0]} if name else {})
        use = {"uses": uses, "with": json.loads(json.dumps(given).replace("PLACE", place))}
        if noun == "check":
            checks[place] = use | {"timeout": "30s", "every": "1m"}
            continue
        if noun == "channel":
            channels[place], use = use, {"uses": "notify", "with": {"channel": place, "text": "test"}}
        steps.append(use | {"id": place, "on_failure": "continue"})
    return {"version": 1, "application": "shop", "regions": {"us-east-1": {"role": "active"}}, "checks": checks,
            "scenarios": {"all": {"runbook": steps}}, "drills": {"all": {"scenario": "all", "every": "7d"}},
            "communications": {"channels": channels}}


def serve(laptop, seen):
    """Answers everything with 200, and records the credentials of each request under its place."""
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            seen[self.path[1:4]] += f"authorization: {self.headers.get('Authorization')}\n"
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

        do_POST = do_GET

        def log_message(self, *_):
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 64

    plain, secure = (Server(("127.0.0.1", port), Handler) for port in (PLAIN, SECURE))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(laptop.file("site.crt"), laptop.file("site.key"))
    secure.socket = context.wrap_socket(secure.socket, server_side=True)
    for server in plain, secure:
        threading.Thread(target=server.serve_forever, daemon=True).start()
