#!/bin/sh
# Restarts the pods that "helm upgrade" has left outdated, each when the cluster can do without it.
# Can be interrupted and repeated. Uses the current context of kubectl.
set -eu

[ $# -eq 2 ] || { echo "usage: sh update-pods.sh NAMESPACE STATEFULSET" >&2; exit 2; }
namespace=$1
name=$2

kube() { kubectl --namespace "$namespace" "$@"; }
fail() { echo "$1 No further pod was restarted. Repeat this command when the cause is removed." >&2; exit 1; }

# retry COMMAND...: for 15 minutes
retry() {
  attempts=0
  until "$@"; do
    attempts=$((attempts + 1))
    [ "$attempts" -lt 180 ] || return 1
    sleep 5
  done
}

# read_field OBJECT JSONPATH: sets field, which is empty for a missing object
read_field() {
  field=$(kube get "$1" --ignore-not-found --output "jsonpath={$2}") || fail "$1 cannot be read."
}

is_observed() {
  read_field "statefulset/$name" .status.observedGeneration
  [ "${field:-0}" -ge "$generation" ]
}

is_outdated() {
  read_field "pod/$1" .metadata.labels.controller-revision-hash
  [ -n "$field" ] && [ "$field" != "$revision" ]
}

is_running() {
  read_field "pod/$1" '.status.containerStatuses[?(@.name=="escrowmq")].state.running.startedAt'
  [ -n "$field" ]
}

is_ready() {
  read_field "pod/$1" '.status.conditions[?(@.type=="Ready")].status'
  [ "$field" = True ]
}

await_updated_pods() {
  for updated in $pods; do
    is_outdated "$updated" || retry is_ready "$updated" || fail "The updated pod $updated is not ready."
  done
}

read_field "statefulset/$name" .metadata.generation
generation=$field
[ -n "$generation" ] || fail "The namespace $namespace has no StatefulSet $name."
retry is_observed || fail "Kubernetes has not noticed the change of $name."
read_field "statefulset/$name" .status.updateRevision
revision=$field
read_field "statefulset/$name" .spec.replicas
pods=
while [ "$field" -gt 0 ]; do
  field=$((field - 1))
  pods="$pods $name-$field"
done

# A pod without a running server has no vote to lose, and the update may be its repair.
for pod in $pods; do
  if is_outdated "$pod" && ! is_running "$pod"; then kube delete "pod/$pod"; fi
done

for pod in $pods; do
  is_outdated "$pod" || continue
  await_updated_pods
  echo "Draining $pod, which can take minutes."
  kube exec "$pod" --container escrowmq -- /opt/escrowmq/runtime/bin/java -Xms16m -Xmx64m \
    -XX:TieredStopAtLevel=1 -jar /opt/escrowmq/lib/mq-server.jar cli cluster drain ||
    fail "$pod may not be stopped, and stays drained until 'cli cluster drain --undo'."
  kube delete "pod/$pod"
done
await_updated_pods
echo "All pods of $name are up to date."
