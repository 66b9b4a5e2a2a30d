controllers: ["controller.acme.example:7420"]
fences:
  shop: {ports: [5432]}                  # the plan's `application`, and the port through which its writes come

# /etc/holdfast/agent.yaml needs no more, with agent.crt, agent.key, ca.crt and ca.crl beside it. Often useful:
# hooks: {redeploy: {command: [/opt/shop/deploy], timeout: 10m}}   # a command that runbooks may run here
# databases: {main: {dsn_file: main.dsn}}                          # a PostgreSQL server of this host
# status_listen: "10.1.0.5:7422"                                   # for a load balancer on another host
# All keys: /usr/share/doc/holdfast-agent/guide/reference/configuration.md
