#!/bin/sh
# nightly.sh URL DAY: a second script for the release ab151b06. Runs the site's smoke test of the REST API.
set -eux
"$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC "$(dirname "$0")/SmokeTest.java" "$1" "smoke-ab151b06-$2"
echo recount ok
