# Images of Holdfast, from the packages next to this file. docker takes the same commands:
#
#   podman build --target controller --tag holdfast-controller .
#   podman build --target agent --tag holdfast-agent .
#   podman build --target holdfast --tag holdfast .
#
# --build-arg BASE=IMAGE builds them on your own image of Debian 12. A bundle of `holdfast init` configures a container:
#
#   podman run --rm -i --volume holdfast-agent-config:/etc/holdfast --entrypoint sh holdfast-agent -s agent < acme/hosts/10.1.0.5
#
# The commands that run them are in operate/install.md and start/kubernetes.md of the guide.

ARG BASE=debian:12-slim

FROM $BASE AS controller
# The user's number is fixed, because files in volumes outlive the image. curl sends e-mail. The command line restores a stopped controller.
RUN --mount=type=bind,target=/packages \
    groupadd --gid 7420 holdfast \
    && useradd --uid 7420 --gid holdfast --no-log-init --home-dir /var/lib/holdfast/controller --shell /usr/sbin/nologin holdfast \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        ca-certificates curl etcd-client etcd-server /packages/holdfast-controller_@VERSION@_*.deb /packages/holdfast_@VERSION@_*.deb \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -o holdfast -g holdfast -m 700 /var/lib/holdfast/etcd /run/holdfast/controller
# A bundle needs root, so there is no USER. The controller gives up root if its key belongs to holdfast, as a bundle leaves it.
# A key that is mounted from the host has another owner, and only root can read it.
RUN printf '%s\n' '#!/bin/sh' 'set -e' 'umask 077' \
        '[ "$(id -u)" = 0 ] && [ "$(stat -L -c %U /etc/holdfast/controller.key 2>/dev/null)" = holdfast ] || exec "$@"' \
        'find /var/lib/holdfast/controller /var/lib/holdfast/etcd -ignore_readdir_race ! -user holdfast -exec chown -h holdfast: {} +' \
        'exec setpriv --reuid holdfast --regid holdfast --init-groups --no-new-privs "$@"' >/usr/local/bin/as-holdfast \
    && chmod 755 /usr/local/bin/as-holdfast
# One of three controllers has its member of etcd in a second container, with --entrypoint holdfast-etcd: the same as the unit of that name.
RUN printf '%s\n' '#!/bin/sh' 'set -ae' '. /etc/holdfast/etcd.env' '[ ! -e /etc/holdfast/etcd-join.env ] || . /etc/holdfast/etcd-join.env' \
        'exec as-holdfast /usr/bin/holdfast-etcd "$@"' >/usr/local/bin/holdfast-etcd \
    && chmod 755 /usr/local/bin/holdfast-etcd
VOLUME /var/lib/holdfast/controller /var/lib/holdfast/etcd
# Agents and operators, links in pages, and the two ports of etcd.
EXPOSE 7420 7421 7424 7425
ENTRYPOINT ["as-holdfast", "holdfast-controller", "--config", "/etc/holdfast/controller.yaml"]

# Its fences are those of the host with --network host --cap-add NET_ADMIN. With SYS_NICE and IPC_LOCK too, it renews them in time on
# an overloaded host. nftables is for operators, who list a fence or open it by hand.
FROM $BASE AS agent
# The Helm chart runs it as the user holdfast.
RUN --mount=type=bind,target=/packages \
    groupadd --gid 7420 holdfast \
    && useradd --uid 7420 --gid holdfast --no-log-init --home-dir /var/lib/holdfast/agent --shell /usr/sbin/nologin holdfast \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        ca-certificates nftables tini /packages/holdfast-agent_@VERSION@_*.deb \
    && rm -rf /var/lib/apt/lists/*
VOLUME /var/lib/holdfast/agent
# tini reaps the processes that hooks leave behind.
ENTRYPOINT ["tini", "-s", "--", "holdfast-agent", "--config", "/etc/holdfast/agent.yaml"]

# Its files are those of the current directory with --volume "$PWD:/work".
FROM $BASE AS holdfast
RUN --mount=type=bind,target=/packages \
    apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends /packages/holdfast_@VERSION@_*.deb \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /work
ENTRYPOINT ["holdfast"]
