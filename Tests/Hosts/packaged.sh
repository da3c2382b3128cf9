# shellcheck shell=bash
# Hosts that behave as if the package were installed, so that a script can run the commands that
# `cluster plan` prints. Source it instead of namespaces.sh.
#
# `ssh` to 192.0.2.N enters the host node-N, whose /var/lib/swarmoracle is $work/node-N. `systemctl`
# runs the command of the package's service.
# shellcheck source=Tests/Hosts/namespaces.sh
source "$(dirname "${BASH_SOURCE[0]}")/namespaces.sh"

# shellcheck disable=SC2154 # steps.sh sets program and work.
export PROGRAM="$program" WORK="$work" PATH="$work/bin:$PATH"
export UNIT="$PWD/configs/debian/swarmoracle@.service"

mkdir "$work/bin"
cat >"$work/bin/ssh" <<'SSH'
#!/usr/bin/env bash
# rsync names the user separately.
if [ "$1" = -l ]; then shift 2; fi
last="${1##*.}"
host="node-${last:0:1}"
mkdir -p "$WORK/$host"
exec nsenter --net="/run/netns/$host" unshare --mount bash -c '
  mount --bind "$0" /var/lib/swarmoracle && eval "$1"' "$WORK/$host" "${*:2}"
SSH
cat >"$work/bin/runuser" <<'RUNUSER'
#!/usr/bin/env bash
exec "${@:4}"
RUNUSER
cat >"$work/bin/systemctl" <<'SYSTEMCTL'
#!/usr/bin/env bash
name="${3#*@}"
command="$(sed -n 's/^ExecStart=//p' "$UNIT")"
command="${command//%i/$name}"
setsid ${command/#\/usr\/bin\/swarmoracle/"$PROGRAM"} </dev/null >>"$WORK/$name.log" 2>&1 &
echo "$!" >"$WORK/$name.pid"
SYSTEMCTL
chmod +x "$work"/bin/*
