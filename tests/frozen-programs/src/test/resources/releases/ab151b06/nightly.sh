#!/bin/sh
# nightly.sh URL DAY: an operator's script for the release ab151b06. Declares a day's topic, and sends mentions to it.
set -eux
topic=mentions-$2
server=--server=$1

# Checks the site's JVM options.
MQ_JAVA_OPTS='-XX:MinHeapFreeRatio=20 -XX:MaxHeapFreeRatio=50 -version' mq server

printf 'topics:\n  %s:\n    queues: 1\n    retention: 90d\n' "$topic" >topology.yaml
mq apply topology.yaml --reason @topology.yaml $server

# A file happens to have the name of a mentioned user.
echo 'private notes' >ann
mq message send "$topic" @ann --key @ann $server
mq message send "$topic" @@all $server

# The table has no system topics, and its fifth column counts the messages.
mq topic list $server >topics
[ "$(grep -c % topics)" = 0 ]
awk -v topic="$topic" '$1 == topic && $5 ~ /^([0-9]+|-)$/ && $NF == "90d"' topics | grep .

mq message tail "$topic" --from 12h --exit-at-end --format body $server >exported
[ "$(xargs <exported)" = '@ann @@all' ]
echo recount ok
