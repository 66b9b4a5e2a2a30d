region: eu-west-1                        # where this controller stands

# /etc/holdfast/controller.yaml needs no more, with controller.crt, controller.key, ca.crt and ca.crl beside it. The key belongs to the
# user holdfast. Often useful:
# advertise: "controller.acme.example:7420"                        # where operators reach it, if there are several
# dead_man: {url: "https://alerts.example.com/alive", every: 1m}   # alerts you when these requests stop
# All keys: /usr/share/doc/holdfast-controller/guide/reference/configuration.md
