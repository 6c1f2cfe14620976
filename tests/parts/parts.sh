# ./mq test --parts and --gate: runs the parts of parts.txt, and records their results. Sourced by tiers.sh, and uses its functions and those of mq.

RESULTS=tests/parts/results.tsv
WORK=$ROOT/target/parts

# expand_parts [NIGHT]: prints the rows of the table, with NAME*3 expanded to NAME-1, NAME-2 and NAME-3, and SLICE to 1/3, 2/3 and 3/3.
# A row with {A|B} is printed with each choice, or with the choice of that night.
expand_parts() {
  awk -v night="${1:-}" '
    function choose(row, index_) {
      while (match(row, /[{][^}]*[}]/)) {
        split(substr(row, RSTART + 1, RLENGTH - 2), choices, "|")
        row = substr(row, 1, RSTART - 1) choices[index_] substr(row, RSTART + RLENGTH)
      }
      return row
    }
    !/^[^#]/ { next }
    (count = split($1, unused, "|")) > 1 { for (i = 1; i <= count; i++) if (night == "" || night % count == i - 1) print choose($0, i); next }
    split($1, name, "*") == 1 { print; next }
    { for (i = 1; i <= name[2]; i++) { $1 = name[1] "-" i; row = $0; sub(/SLICE/, i "/" name[2], row); print row } }' \
    "$ROOT/tests/parts/parts.txt"
}

all_parts() { expand_parts; }

nightly_parts() { expand_parts $(($(date +%s) / 86400)); }

# ---- records -------------------------------------------------------------------------------------

# on_sources GIT-COMMAND...: runs the command on all files except the records and the documentation.
# A Markdown file below src is a resource. Git cannot include a part of an exclusion again, so those files take a second call.
on_sources() {
  git -C "$ROOT" "$@" -- . ":!$RESULTS" ':!*.md' ':!docs/images' && git -C "$ROOT" "$@" -- '*/src/*.md'
}

# Prints the id of the sources. Unlike a commit's id, it survives a rebase and a change of the documentation.
source_tree() { on_sources ls-files --stage | git -C "$ROOT" hash-object --stdin | cut -c 1-10; }

# record PART RESULT SECONDS NOTE
record() {
  printf '%s\t%s\t%s\t%s\t%s\t%d:%02d\t%s\n' "$(date -u +%FT%TZ)" "$1" "$2" "$commit" "$sources" $(($3 / 60)) $(($3 % 60)) \
    "$(printf %s "$4" | tr '\t\n' '  ')" >>"$ROOT/$RESULTS" || die "cannot write $RESULTS"
}

# with_records [TREE]: prints each part of the input with its latest record, on this source tree if one is given, or else with its
# estimated duration. A merge can reorder the records.
with_records() {
  current=$(source_tree)
  { sort -s -k 1,1 "$ROOT/$RESULTS" | sed 's/^[^[:space:]]*/=/'; cat; } |
    awk -v only="${1:-}" '$1 == "=" { $1 = ""; if (only == "" || $5 == only) latest[$2] = $0; next }
      { print ($1 in latest) ? latest[$1] : $1 " not-run - - ~" $2 ":00" }' |
    while read -r name result tested tested_sources duration note; do
      case $tested_sources in - | "$current") ;; *) note="(other sources) $note" ;; esac
      printf '%-26s %-8s %-10s %7s  %s\n' "$name" "$result" "$tested" "$duration" "$note"
    done
}

# Prints tonight's parts, and those of other nights that have a record.
list_parts() {
  all_parts | with_records | awk -v tonight=" $(nightly_parts | cut -d ' ' -f 1 | paste -sd ' ' -) " '$2 != "not-run" || index(tonight, " " $1 " ")'
}

summarize_parts() {
  awk '{ print; count[$2]++ } $2 == "not-run" { minutes += substr($4, 2) }
    END { printf "%d passed, %d failed, %d skipped, %d not run (about %d minutes)\n",
      count["passed"], count["failed"], count["skipped"], count["not-run"], minutes }'
}

failed_parts() { list_parts | awk '$2 == "failed"'; }

# Sets commit and sources. A record must not name sources that were not the tested ones.
find_commit() {
  commit=$(git rev-parse --short=10 HEAD) || die "test --parts: $ROOT is not a Git working tree; run the command in a clone"
  changes=$(on_sources status --porcelain)
  [ -z "$changes" ] || die "test --parts: a record names a commit, so commit or remove these changes:
$changes"
  sources=$(source_tree)
}

# ---- Maven ---------------------------------------------------------------------------------------

# link_entries FROM TO EXCEPTION
link_entries() {
  mkdir -p "$2"
  for entry in "$1"/*; do
    [ ! -e "$entry" ] || [ "$entry" = "$1/$3" ] || [ -e "$2/${entry##*/}" ] || ln -s "$entry" "$2"
  done
}

# Installs all modules once for each source tree. The repository shares only downloads, so that no other clone replaces a module.
build_parts() {
  # After an edit that was built and then undone, the sources are the same, but the jars are not.
  [ "$(cat "$WORK/built" 2>/dev/null)" != "$sources" ] || ! is_built mq-server || return 0
  link_entries "$HOME/.m2/repository" "$WORK/repository" io
  link_entries "$HOME/.m2/repository/io" "$WORK/repository/io" escrowmq
  rm -rf "$WORK/built" "$IGNITE_PLUGIN"
  run_build "-Dmaven.repo.local=$WORK/repository" '-Pcampaign,applications,!checks,!format' -DskipTests install
  # shellcheck disable=SC2046
  stamp $(list_modules)
  echo "$sources" >"$WORK/built"
}

# named REGEX: prints the matching modules, classes or methods that the rows of the current tier name.
named() { all_parts | awk -v tier="$tier" '$3 == tier { sub(/@.*/, "", $4); print $4 }' | tr , '\n' | grep -E "$1" | sort -u; }

# selected_tests surefire|failsafe PROPERTY MAVEN-ARGUMENTS...: runs the selection, except the tests that a narrower row names.
selected_tests() {
  plugin=$1 property=$2 classes=''; shift 2
  case $selection in
    [[:upper:]]*)
      classes=$(echo "$selection" | tr , '\n' | sed 's/#.*//')
      modules=$(for class in $classes; do git ls-files "*/$class.java"; done | sed 's|/src/test/.*||' | sort -u | paste -sd , -)
      others=$(named "^($(echo "$selection" | tr , '|'))#" | sed 's/^/,!/' | tr -d '\n')
      set -- "$@" "-D$property=$selection$others" ;;
    *)
      modules=$selection
      [ "$selection" != rest ] || modules=$(named '^:' | sed 's/^/!/' | paste -sd , -)
      # Unlike the property, this file keeps the includes and excludes of the poms.
      named '^[[:upper:]][^#]*$' | sed 's|.*|**/&.java|' >"$WORK/excluded"
      set -- "$@" "-D$plugin.excludesFile=$WORK/excluded" ;;
  esac
  # shellcheck disable=SC2086
  run_tests "-Dmaven.repo.local=$WORK/repository" -Dcyclonedx.skip=true '-Dtest.time-limit=4 h' -Dtest.module-seconds=14400 \
    ${modules:+-pl "$modules"} "$@" $options || return
  # Maven succeeds if any one of the selected classes has run.
  for class in $classes; do
    grep -qw "Running .*\.$class" "$log" || die "$class has not run; correct its tags, or the row in parts.txt"
  done
}

# The test's JVM mostly drives servers, so it has the flags of continuous integration: the optimizing compiler would only take their time.
integration_tests() {
  # A row that names executions of Failsafe runs only those.
  goals=integration-test
  case $selection in *@*)
    goals="pre-integration-test $(echo "@${selection#*@}" | sed 's/[@+]/ failsafe:integration-test@/g')"
    selection=${selection%%@*} ;;
  esac
  # shellcheck disable=SC2016,SC2086
  selected_tests failsafe it.test '-Dtest.jvm-args=${test.base-jvm-args}' -Dtest=None -Dsurefire.failIfNoSpecifiedTests=false "$@" $goals failsafe:verify
}

# Unlike ./mq test --on, includes the campaigns that have the database's tag.
database_tests() { integration_tests "-P$tier,applications" "-Dtest.excluded-groups=power-cuts | (campaign & !every-database & !$tier)"; }

# ---- running -------------------------------------------------------------------------------------

# shellcheck disable=SC2086
run_tier() {
  # A test that is skipped for a missing program fails its part.
  export CI=true
  find_python
  for earlier in $(echo "$options" | grep -o 'target/releases/[0-9a-f]*'); do
    sh tests/frozen-programs/build-release.sh "${earlier##*/}" || return
  done
  case $tier in
    ci) sh .ci/check-samples && test_tree verify ;;
    checks) run_build -Pcampaign,applications,javadoc -DskipTests -DskipITs verify && sh .ci/check-samples ;;
    unit) selected_tests surefire test -T 1C -Pcampaign -Dtest.excluded-groups=none test ;;
    integration) integration_tests -Pcampaign,applications ;;
    mariadb) database_tests ;;
    mysql) find_mysql; database_tests ;;
    ignite) fetch_ignite; database_tests ;;
    postgres-*)
      export MQ_POSTGRES_HOME="/opt/escrowmq-$tier"
      "$MQ_POSTGRES_HOME/bin/postgres" --version || die "$MQ_POSTGRES_HOME is missing; sudo .ci/install-campaigns installs it"
      integration_tests -Pcampaign ;;
    power-cuts) integration_tests -Ppower-cuts,applications ;;
    simulation) simulate $options ;;
    drills) test_production --production --drill "$selection" $options ;;
    *) die "parts.txt has the unknown tier $tier" ;;
  esac
}

# run_part NAME MINUTES TIER SELECTION OPTIONS...: an interrupted part gets no record.
run_part() {
  part=$1 minutes=$2 tier=$3 selection=$4; shift 4
  options=$*
  find_commit
  build_parts
  echo "$part: about $minutes minutes; the log is $WORK/$part.log"
  rm -f target/mq-test.log
  begun=$(date +%s)
  run_tier >"$WORK/$part.log" 2>&1 &
  runner=$!
  trap 'kill "$runner" 2>/dev/null; wait "$runner"; exit 130' INT TERM HUP
  if wait "$runner"; then outcome=passed; else outcome=failed; tail -n 20 "$WORK/$part.log"; fi
  trap - INT TERM HUP
  seconds=$(($(date +%s) - begun))
  on_sources diff --quiet "$commit" || die "test --parts: files changed during $part, so it gets no record; run it again"
  totals=$(grep -E '^left out: |^[0-9]+ passed, ' "$WORK/$part.log")
  [ ! -f target/mq-test.log ] || cat target/mq-test.log >>"$WORK/$part.log"
  record "$part" $outcome $seconds "$totals${MQ_MAVEN_ARGS:+ with $MQ_MAVEN_ARGS}"
  tail -n 1 "$RESULTS" | cut -f 2-
  [ $seconds -le 1800 ] || [ "$tier" = ci ] || echo "$part took more than 30 minutes; divide it in parts.txt"
  [ $outcome = passed ]
}

# Prints the parts that a name or a tier stands for.
find_parts() {
  all_parts | awk -v name="$1" '$1 == name || $3 == name { print $1 }' | grep . ||
    die "test --parts: there is no part or tier '$1'; $MQ_COMMAND test --parts lists the parts"
}

run_parts() {
  if [ $# -eq 0 ]; then chosen=$(list_parts | awk '$2 == "not-run" { print $1 }')
  else chosen=$(for name; do find_parts "$name"; done) || exit; fi
  failures=0
  for next in $chosen; do
    # shellcheck disable=SC2046
    run_part $(all_parts | grep "^$next ") || failures=1
  done
  list_parts | summarize_parts | tail -n 1
  [ $failures -eq 0 ] && { [ $# -gt 0 ] || ! failed_parts | grep .; }
}

# skip_parts NAME REASON: the record keeps a failure visible.
skip_parts() {
  chosen=$(find_parts "$1") || exit
  find_commit
  for part in $chosen; do
    record "$part" skipped 0 "$2$(list_parts | awk -v part="$part" '$1 == part && $2 == "failed" { print " (failed on " $3 ")" }')"
  done
}

parts() {
  cd "$ROOT" || exit
  case "$#:${1:-}:${3:-}" in
    0:*) list_parts | summarize_parts ;;
    1:names:) nightly_parts | cut -d ' ' -f 1 ;;
    3:skip:*[![:space:]]*) skip_parts "$2" "$3" ;;
    *:run:*) shift; run_parts "$@" ;;
    *) die "test --parts: the arguments are run [NAME...], skip NAME REASON, or names; try $MQ_COMMAND test --help" ;;
  esac
}

# ---- the gate ------------------------------------------------------------------------------------

# Prints the rows of the gate's parts, in the gate's order.
gate_parts() {
  for name in $(awk '/^[^# ]/ { print $1 }' "$ROOT/tests/parts/gate.txt"); do
    all_parts | grep "^$name " || die "gate.txt names the part $name, which parts.txt lacks"
  done
}

list_gate() {
  rows=$(gate_parts) || exit
  echo "$rows" | with_records "$(source_tree)"
}

# Prints the gate's parts that have not passed on these sources. Further options of Maven may have left out tests.
open_gate_parts() {
  rows=$(list_gate) || exit
  echo "$rows" | awk '$2 != "passed" || / with /'
}

# Runs the open parts, and stops at the first failure, because its fix restarts the gate.
run_gate() {
  cd "$ROOT" || exit
  [ $# -eq 0 ] || die "test --gate: unknown option $1; try $MQ_COMMAND test --help"
  [ -z "${MQ_MAVEN_ARGS:-}" ] || die "test --gate: the gate runs all of its tests, so unset MQ_MAVEN_ARGS. Maven's own settings belong in ~/.m2/settings.xml"
  find_commit
  gate=$sources
  open=$(open_gate_parts) || exit
  for next in $(echo "$open" | cut -d ' ' -f 1); do
    # shellcheck disable=SC2046
    run_part $(all_parts | grep "^$next ") ||
      die "test --gate: $next has failed; its log is $WORK/$next.log. A change of the sources restarts the gate"
    [ "$sources" = "$gate" ] || die "test --gate: the sources have changed, which restarts the gate; repeat the command"
  done
  list_gate | awk -v gate="$gate" '{ print; split($4, time, ":"); seconds += time[1] * 60 + time[2] }
    END { printf "the gate has passed on the source tree %s in %d minutes\n", gate, (seconds + 59) / 60
      if (seconds > 4 * 3600) print "that is more than four hours; on an idle machine, move a part from gate.txt to the nightly run" }'
}
