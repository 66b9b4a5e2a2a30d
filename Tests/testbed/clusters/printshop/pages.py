"""The pager of those on call: a web server that takes the plan's webhook and checks who sent it."""

from testbed.clusters.printshop.plans import changed
from testbed.hosts.regions import PRIMARY
from testbed.services.pager import Pager

PORT = 8090
SECRET = "a secret of this world"
SECRET_FILE = "pages.secret"

LOG = "    log:\n      uses: log\n"
WEBHOOK = f"""    pager:
      uses: webhook
      with: {{url: "http://{PRIMARY}:{PORT}/pages", secret_file: /WORLD/{SECRET_FILE}, timeout: 2s}}
"""


def with_webhook(plan, address=PRIMARY):
    return changed(plan, LOG, LOG + WEBHOOK.replace(PRIMARY, address))


def make_pager(directory, listens=True, address=PRIMARY):
    (directory / SECRET_FILE).write_text(SECRET + "\n")
    pager = Pager(address, PORT, SECRET)
    if listens:
        pager.listen()
    return pager
