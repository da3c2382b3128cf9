#!/usr/bin/env bash
# Tries the files of configs/build-release as an ordinary user, in Debian 13 with only Python.
#
#   Tests/Install/release.sh
# shellcheck source=Tests/steps.sh disable=SC2016
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
# shellcheck source=Tests/Install/debian-tree.sh
source Tests/Install/debian-tree.sh

tree="$work/tree"
create_tree "$tree"
cp -r .build/dist "$tree"
# For a package index with a private CA.
cp /etc/ssl/certs/ca-certificates.crt "$tree/host.crt"
cp Tests/Install/panel.py Tests/Interop/mock_models.py Tests/Clients/tested_swarm.py "$tree/opt"
python_block() { sed -n '/^```python/,/^```$/{/^```/!p}' "$1"; }
python_block README.md >"$tree/opt/readme.py"
python_block docs/embedded.md >"$tree/opt/test_manual.py"

as_user() {
  step "$1" "${in_tree[@]}" "$tree" 1000:1000 PIP_CERT=/host.crt bash -euo pipefail -c "$2"
}

as_user 'checksums' 'cd /dist && sha256sum --check SHA256SUMS && ! command -v cc'
as_user 'a virtual environment' 'python3 -m venv v'
as_user 'from pip install to a final outcome' '
  v/bin/pip install /dist/*.whl
  v/bin/python /opt/readme.py | grep "False by agents"'
as_user 'the receipt of the README, offline' '
  v/bin/swarmoracle verify-proof drop-users.json --genesis genesis.json | grep "drop the table"'
as_user 'the pytest examples' '
  v/bin/pip install pytest
  v/bin/pytest -p no:cacheprovider /opt/test_manual.py'
as_user 'the archive, moved and linked' '
  tar -xf /dist/swarmoracle-*-linux-*.tar.gz
  mv swarmoracle-*-linux-* "another place"
  ln -s "another place/bin/swarmoracle" .
  grep "libngtcp2.*ngtcp2=" "another place/share/doc/swarmoracle/licenses/LIBRARIES.txt"
  ./swarmoracle cluster up 4 --detach
  ./swarmoracle agent register --name user --consistency final --save token
  ./swarmoracle cluster down'
as_user 'child processes inherit no library path' '
  v/bin/swarmoracle cluster up --detach
  for program in ./swarmoracle v/bin/swarmoracle; do
    "$program" lock test --token-file token -- env >variables
    grep HOME variables
    if grep ^LD_ variables; then exit 1; fi
  done'

openssl req -x509 -newkey ed25519 -nodes -subj /CN=models -addext subjectAltName=IP:127.0.0.1 \
  -keyout "$tree/opt/key.pem" -out "$tree/opt/certificate.pem" 2>/dev/null
chmod a+r "$tree/opt/key.pem"
panel='python3 /opt/panel.py v/bin/swarmoracle'
as_user 'an unknown CA is rejected' "{ ! $panel 2>&1; } | grep -i 'certificate'"
mv "$tree/etc/ssl/certs" "$work"
as_user 'a private CA on a system without CAs' "SSL_CERT_FILE=/opt/certificate.pem $panel"
for store in /etc/{ssl/certs/ca-certificates.crt,pki/ca-trust/extracted/pem/tls-ca-bundle.pem}; do
  install -D -m 644 "$tree/opt/certificate.pem" "$tree$store"
  as_user "a panel trusts $store" "$panel"
  rm -rf "$tree/etc/ssl/certs" "$tree/etc/pki"
done
mv "$work/certs" "$tree/etc/ssl"

as_user 'the demo names its extra' '{ ! v/bin/swarmoracle demo 2>&1; } | grep -F "[demo]"'
as_user 'the extra' 'v/bin/pip install "swarmoracle[demo]"'
is_smoke || as_user 'the demo' 'v/bin/swarmoracle demo'
rm -r "$tree/usr/share/locale"
as_user 'the demo without translations, as in a container' 'v/bin/swarmoracle demo --questions 20'
if is_smoke; then exit; fi

as_user 'a drill' 'v/bin/swarmoracle drill leader-crash'
step 'git' "${in_tree[@]}" "$tree" root apt-get install -y --no-install-recommends git
mkdir "$tree/srv/clone"
cp -r --parents Sources/Clients/Python "$tree/srv/clone"
chown -R 1000 "$tree/srv/clone"
as_user 'the SDK from a git URL' '
  (cd /srv/clone && git init && git add . && git -c user.name=test -c user.email= commit -m SDK)
  python3 -m venv from-git
  from-git/bin/pip install /dist/swarmoracle_server-*.whl \
    "swarmoracle[server] @ git+file:///srv/clone#subdirectory=Sources/Clients/Python"
  from-git/bin/python /opt/readme.py | grep "False by agents"'
