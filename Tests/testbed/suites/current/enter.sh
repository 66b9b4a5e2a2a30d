#!/bin/bash
# enter.sh DIRECTORY BINARIES COMMAND...: runs the command in Debian 13. Whatever it changes is stored in the empty DIRECTORY.
#
# The testbed finds the current programs at the paths where the other suites find Debian 12's. BINARIES is at /opt/holdfast.
set -euo pipefail
[ $$ -eq 1 ] || { echo "$0: needs namespaces of its own: use deploy/dev/suite current" >&2; exit 2; }
state=$1 binaries=$2
repository=$(realpath "$(dirname "$0")/../../../..")
installed=$(realpath "$repository/.build/current")
postgresql=$(realpath "$repository/.build/postgresql/18")
cd "$state"
mkdir -m 755 upper work root
mkdir -m 1777 tmp
mount -t overlay -o "lowerdir=$installed/debian,upperdir=upper,workdir=work" none root

# share SOURCE [TARGET]
share() { mount --bind --mkdir -o ro "$1" "root${2:-$1}"; }

umask 022
# Docker's data and the scenarios' own overlays cannot be stored on an overlay.
mount --bind tmp root/tmp
for folder in dev sys; do mount --rbind "/$folder" "root/$folder"; done
mount -t proc proc root/proc
share "$repository/Tests"
share "$repository/deploy"
share "$binaries" /opt/holdfast
# Only the programs of a package include Swift's libraries.
swift=$(ldd "$binaries/holdfast" | sed -n 's|.*=> \(/.*\)/libswiftCore\.so .*|\1|p')
[ -z "$swift" ] || share "$swift"

# conda-forge's programs look for some files below the path at which they were installed.
share "$postgresql"
share "$installed/mysql"
share "$postgresql" "$repository/.build/postgresql/18"
share "$postgresql" /usr/lib/postgresql/18
share "$installed/mysql" /opt/mysql

share "$installed/patroni/modules" /opt/patroni
printf '#!/bin/sh\nPYTHONPATH=/opt/patroni exec python3 -m patroni "$@"\n' | install /dev/stdin root/usr/bin/patroni

docker=$repository/.build/docker
share "$installed/compose" "$docker/compose"
ln -s / "root$docker/engine"
install -D "$installed/debian.installed" "root$docker/contents/installed"
ln -s /usr/bin "root$docker/contents/bin"

# The kernel lets Docker change the root of a container only after pivot_root, not after chroot.
cd root
pivot_root . mnt
cd /
export PATH=/usr/sbin:/usr/bin
hash -r
umount --lazy /mnt
unset TMPDIR
"${@:3}"
