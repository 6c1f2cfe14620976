#!/bin/sh
# nightly.sh URL DAY: an operator's script for the release 1.2.0. Declares a day's topic, and sends mentions to it.
set -eux
topic=mentions-120-$2
server=--server=$1

# Checks the site's JVM options.
MQ_JAVA_OPTS='-XX:MinHeapFreeRatio=20 -XX:MaxHeapFreeRatio=50 -version' mq server

# Prints the tables for a migration, with the application's grants.
mq ddl --vendor postgresql --format flyway --grant-to bank >V2__escrowmq.sql
grep -i 'create table.*escrow_outbox' V2__escrowmq.sql
grep '^grant .* on escrow_outbox to .bank.;' V2__escrowmq.sql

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

# The group and its settings come after the messages, and the topic grows and shrinks with a backlog.
mq group create "readers-120-$2" --start-from earliest --keep-unfinished $server
mq topic update "$topic" --queues 3 --yes $server
mq message send "$topic" late --key "invoice-120-$2" $server
mq topic update "$topic" --queues 1 --yes $server
mq message find "invoice-120-$2" $server | grep "$topic"
mq recovery list $server

# The saved context replaces the option from here on.
mq context set nightly --use $server
server=
mq finding list

mq message tail "$topic" --from 12h --exit-at-end --format body $server >exported
[ "$(LC_ALL=C sort exported | xargs)" = '@@all @ann late' ]

# The first line of the status ends with the engine. A finding of another program may make the command fail.
mq status $server >status || true
[ "$(awk 'NR == 1 { print $NF }' status)" = commitlog ]

# Nobody watches the cleanup, which deletes unread messages.
mq group delete "readers-120-$2" --yes $server
mq topic delete "$topic" --yes $server | grep -x "deleted $topic (3 messages)"
echo recount ok
