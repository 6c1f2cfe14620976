#!/bin/sh
# nightly.sh URL DAY: an operator's script for the release 38ff35ae. Imports a day's payments, and updates their report.
set -eux
topic=payments-$2
printf '# the connection\n--server %s\n' "$1" >server
echo "$topic --queues 2" >topic

# Checks the site's JVM options.
MQ_JAVA_OPTS='-XX:MaxHeapFreeRatio=50 -version' mq server

mq topic create @topic @server
mq topic create bookings @server || [ $? = 4 ]
[ "$(mq topic list @server | awk -v topic="$topic" '$1 == topic { print $3 }')" = 2 ]

printf 'id;cents\r\na;100\r\na;250\r\nb;50\r\n' >payments.csv
mq message send "$topic" --file payments.csv --key-field id --server="$1"

# Each day changes the filter of the running job.
cat >report.sql <<END
SET 'table.local-time-zone' = 'CET';
CREATE TABLE bookings (cents BIGINT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND);
INSERT INTO daily SELECT window_start, SUM(cents) AS cents
FROM TABLE(TUMBLE(TABLE bookings, DESCRIPTOR(ts), INTERVAL '1' DAY))
WHERE cents > $2 GROUP BY window_start, window_end;
END
mq sql apply report report.sql @server

mq message tail "$topic" --from-beginning -e --format BODY @server >exported
[ "$(tr -cd '0-9\n' <exported | awk '{ sum += $1 } END { print NR, sum }')" = '3 400' ]
echo recount ok
