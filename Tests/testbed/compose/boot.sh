#!/bin/bash
# boot.sh DIRECTORY PACKAGES COMPOSE DAEMON_JSON: the first process of a server's namespaces. It mounts the server's files and runs Docker.
set -euo pipefail
[ $$ -eq 1 ] || { echo "$0: needs namespaces of its own: start it with Engine.start" >&2; exit 2; }
state=$1 packages=$2 compose=$3 settings=$4
cd "$state"
mkdir -p bin home work client/cli-plugins disk/{etc/docker,srv,var/lib,var/cache}

libraries=$(echo "$packages"/usr/lib/*-linux-gnu)
wrap() {
    printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" XTABLES_LIBDIR="%s/xtables" exec "%s" %s "$@"\n' \
        "$libraries" "$libraries" "$packages/$2" "$3" | install /dev/stdin "bin/$1"
}
wrap runc usr/bin/crun --cgroup-manager=disabled
wrap iptables usr/sbin/xtables-legacy-multi iptables
ln -sf "$packages/usr/bin/tini-static" bin/docker-init
ln -sf "$compose" client/cli-plugins/docker-compose
# The first backup of holdfast init gets no DOCKER_CONFIG.
ln -sfn ../client home/.docker
echo "nameserver 127.0.0.53" >disk/etc/resolv.conf
echo "$settings" >disk/etc/docker/daemon.json
cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt", "io.containerd.monitor.v1.cgroups"]
END

hostname "${state##*/}"
ip link set lo up
mount -t tmpfs -o mode=755 none /run
mount -t overlay -o "lowerdir=/etc,upperdir=$state/disk/etc,workdir=$state/work" none /etc
for folder in srv var/lib var/cache; do mount --bind "$state/disk/$folder" "/$folder"; done
# crun supports one version of cgroups at a time.
if mountpoint -q /sys/fs/cgroup/unified; then umount /sys/fs/cgroup/unified; fi
findmnt -rn -t cgroup,cgroup2 -o TARGET | while read -r cgroup; do mount -o remount,bind,ro "$cgroup"; done
touch mounted

containerd --config "$state/containerd.toml" &
# dockerd would wait a whole second before its next attempt.
until [ -S /run/containerd/containerd.sock ]; do kill -0 $!; sleep 0.05; done
dockerd &
wait $!
