#!/usr/bin/env bash
# Uses what a node needs from its host, under the restrictions of the installed unit: a master key,
# the free memory, backup directories and a child process. inside.sh runs it.
set -euo pipefail
cd "$(mktemp -d -p /root)"
export XDG_CONFIG_HOME="$PWD"
node=/var/lib/swarmoracle/node-1

# Repeats a command until it succeeds, for two minutes at most.
await() {
  local name="$1" deadline=$((SECONDS + 120))
  shift
  until "$@" &>output; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      printf 'failed: %s\n' "$name"
      cat output
      return 1
    fi
    sleep 0.5
  done
  printf 'passed: %s\n' "$name"
}

verifies() { swarmoracle backup verify "$1" --secret plan/backup.secret; }

has_grown() {
  swarmoracle swarm health busy --output json | python3 -c '
import json, sys
sys.exit(json.load(sys.stdin)["limits"]["memoryBytes"] <= 64 << 20)'
}

swarmoracle cluster plan --secure 127.0.0.1 --port 4101 --api-port 8101 &>output
install -m 755 /dev/stdin /usr/local/bin/copy-archive <<'SCRIPT'
#!/bin/sh
exec install -D -t /var/backups/swarmoracle/copies "$1"
SCRIPT
python3 - <<'PYTHON'
import json, pathlib
file = pathlib.Path("plan/node-1/node.json")
settings = json.loads(file.read_text())
settings["backup"] |= {"everySeconds": 1, "command": "/usr/local/bin/copy-archive"}
file.write_text(json.dumps(settings))
PYTHON
tar -C plan -c node-1 master-keys/node-1.key |
  runuser -u swarmoracle -- tar -xkC /var/lib/swarmoracle
systemctl start swarmoracle@node-1
swarmoracle context add sandboxed --dir plan >output
swarmoracle agent register --name first --save first.token --consistency final >output

await 'the planned schedule writes a backup' verifies "$node/backups"
await 'backup.command copies it' verifies /var/backups/swarmoracle/copies
swarmoracle backup create "$node" --to /tmp/manual >output

process="$(systemctl show --value --property=MainPID swarmoracle@node-1)"
await 'the node sees the free memory' grep MemAvailable "/proc/$process/root/proc/meminfo"
swarmoracle swarm create busy --memory 64M --max-memory 256M --autoscale on \
  --scale-interval 1s --scale-cooldown 1s >output
swarmoracle agent register --name asker --swarm busy --save asker.token >output
for number in $(seq 60); do
  swarmoracle agent ask "What follows $number?" --swarm busy --token-file asker.token >output
done
await 'the autoscaler raises the memory budget' has_grown

systemctl stop swarmoracle@node-1
await 'a backup in /tmp outlasts the service' verifies /tmp/manual
