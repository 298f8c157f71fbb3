#!/bin/sh
# Runs the four main jobs of kraftctl on sample data: demo.sh KRAFTCTL DIRECTORY KAFKA-VERSION
# The cluster ID is generated once and kept, so the script is safe to repeat.
set -eu
kraftctl=$1
target=$2
kafka=$3
examples=$(dirname "$0")

echo "== 1. Generate a cluster ID (kraftctl random-uuid)"
mkdir -p "$target"
[ -s "$target/cluster.id" ] || "$kraftctl" random-uuid >"$target/cluster.id"
cat "$target/cluster.id"

echo
echo "== 2. Format three nodes (kraftctl format)"
for node in kafka1 kafka2 kafka3; do
  "$kraftctl" format --ignore-formatted --kafka-version "$kafka" --cluster-id "$(cat "$target/cluster.id")" \
    -c "$examples/three-nodes/$node.properties" --set "log.dirs=$target/$node"
done

echo
echo "== 3. Lint their configurations (kraftctl validate)"
"$kraftctl" validate --kafka-version "$kafka" "$examples/three-nodes"

echo
echo "== 4. Inspect the metadata log of a real cluster (kraftctl inspect topics)"
"$kraftctl" inspect topics "$examples/incident/controller1.tar.gz"

echo
echo "To run a cluster on this machine, see docs/start/tutorial.md."
