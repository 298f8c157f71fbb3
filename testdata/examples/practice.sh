#!/bin/sh
# Unpacks the directories of real clusters that docs/runbooks/investigate.md and docs/runbooks/lost-quorum.md work on: practice.sh DIR
set -eu
corpus=$(cd "$(dirname "$0")/../corpus" && pwd)
mkdir "$1"
cd "$1"

unpack() { # CLUSTER OF-RELEASE NAME
  tar -xzf "$corpus/$1.tar.gz" "$1/$2"
  mv "$1/$2" "$3"
  rmdir "$1"
}
unpack quorum-3c2b 4.3.1 static
unpack dynamic-initial-controllers 4.1.2 dynamic
unpack zk-migration 3.9.2 zk

# A copy with damage in the middle of its log, and a replica of a topic that no metadata log knows.
cp -Rp static/controller2 damaged
printf '\027' | dd of=damaged/__cluster_metadata-0/00000000000000000000.log bs=1 seek=17198 conv=notrunc 2>/dev/null
# Modification times are part of the digest of a backup, which the guides show.
touch -r static/controller2/__cluster_metadata-0/00000000000000000000.log damaged/__cluster_metadata-0/00000000000000000000.log
mkdir dynamic/broker21/orders-0
printf 'version: 0\ntopic_id: k8XrMgTeR5mYqMbAcoxgjw' >dynamic/broker21/orders-0/partition.metadata
: >dynamic/broker21/orders-0/00000000000000000000.log

# The configuration of static/controller1 for docs/reference/ensure.md. No controller listens on these ports.
cat >controller1.properties <<'END'
process.roles=controller
node.id=1
controller.quorum.voters=1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3
controller.listener.names=CONTROLLER
listeners=CONTROLLER://127.0.0.1:1
log.dirs=static/controller1
END
chmod -R go= .
