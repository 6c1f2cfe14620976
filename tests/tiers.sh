# ./mq test: runs the tiers of tests. Sourced by mq, whose functions and variables it uses.

. "$ROOT/tests/parts/parts.sh"

# With the usual small heap, Maven spends a tenth of its time collecting what compilers leave.
export MAVEN_OPTS="-XX:InitialRAMPercentage=10 -XX:NewRatio=1 ${MAVEN_OPTS:-}"

list_modules() { sed -n 's|^    <module>\(.*\)</module>|\1|p' "$ROOT/pom.xml"; }

# A report of an earlier run would pass for one of this run.
delete_reports() { find "$ROOT" -name node_modules -prune -o -path '*/target/*' \( -name surefire-reports -o -name failsafe-reports \) -prune -exec rm -rf {} +; }

# report EXIT-CODE: prints the failures and the totals, and returns Maven's exit code. A run that proves nothing fails as well.
report() {
  verdict=$1
  # From the log: suites that several engines inherit overwrite each other's report files.
  # shellcheck disable=SC2046
  set -- $(awk '/^\[[A-Z]+\] Tests run: [0-9]+, Failures: [0-9]+, Errors: [0-9]+, Skipped: [0-9]+$/{
      gsub(",", ""); bad += $6 + $8; skipped += $10; passed += $4 - $6 - $8 - $10 }
    END { print passed + 0, bad + 0, skipped + 0 }' "$log")
  [ "$verdict" -eq 0 ] || { show_errors; echo "Maven has failed with the exit code $verdict"; }
  grep -E '^PowerCutContract [^:]*: [0-9]+ cuts' "$log"
  # A test that lacks a program is skipped, and prints such a line.
  if grep '^left out: ' "$log" | sort -u | grep . && [ "${CI:-}" = true ]; then
    echo "with CI=true no test may be skipped for a missing program; .ci/run installs the programs"
    verdict=1
  fi
  [ "$verdict" -ne 0 ] || [ "$1" -gt 0 ] || { echo "no test has passed; check the selection of tests, and MQ_MAVEN_ARGS"; verdict=1; }
  if [ "$3" -eq 0 ]; then echo "$1 passed, $2 failed"; else echo "$1 passed, $2 failed, $3 skipped"; fi
  return "$verdict"
}

# run_tests MAVEN-ARGUMENTS...
run_tests() { delete_reports; maven testing mq-test.log --fail-at-end "$@"; report $?; }

# test_tree test|verify MAVEN-ARGUMENTS...: tests mostly wait, so twice as many modules as processors run at once.
test_tree() {
  phase=$1; shift
  delete_reports
  maven testing mq-test.log --fail-at-end -T 2C "$@" "$phase"
  code=$?
  # Maven skips the modules that depend on a failed one. A second run reports their failures too, and cannot change the verdict.
  if [ $code -ne 0 ] && grep -q ' SKIPPED$' "$log" && grep -q '^\[ERROR\] Tests run: ' "$log"; then
    echo "a test has failed; running the tests of the modules that Maven has skipped" >&2
    sed -n 's/^\[INFO\] Running \([^$ ]*\).*/\1/p' "$log" | tr . / | sed 's/$/.java/' >"$ROOT/target/finished-tests"
    # Integration tests start the jars of other modules, which another failed test would leave unpackaged.
    [ "$phase" = test ] || { phase=integration-test; maven building mq-build.log --fail-at-end -T 1C -DskipTests "$@" package; }
    maven testing mq-test-rest.log --fail-never -T 2C "-Dsurefire.excludesFile=$ROOT/target/finished-tests" \
      "-Dfailsafe.excludesFile=$ROOT/target/finished-tests" "$@" "$phase"
    cat "$log" >>"$ROOT/target/mq-test.log" && log=$ROOT/target/mq-test.log
  fi
  # The plug-in's folder may still have the jars of earlier builds.
  # shellcheck disable=SC2046
  [ $code -ne 0 ] || [ "$phase" = test ] || [ -n "${MQ_MAVEN_ARGS:-}" ] || stamp $(list_modules | grep -vx storage-ignite)
  report $code
}

# Prints the modules that have unit tests of their own, separated by commas. Only --all repeats the starter's on Spring Boot 3.
modules_with_unit_tests() {
  for module in $(list_modules); do find "$ROOT/$module/src/test" -name '*Test.java' 2>/dev/null | grep -q . && echo "$module"; done | paste -sd , -
}

# simulate OPTIONS...: compiles the simulation, and runs it outside Maven so that its progress is visible.
simulate() {
  run_build -Psimulate -pl :simulation -am test-compile
  compiled=$ROOT/tests/simulation/target
  java_exec 1g --add-opens=java.base/java.lang=ALL-UNNAMED -Djdk.trackAllThreads=false \
    -cp "$compiled/test-classes:$(cat "$compiled/class-path")" io.escrowmq.simulation.SimulationMain "$@"
}

# has PROGRAM: servers are often outside a user's PATH.
has() { (PATH=$PATH:/usr/sbin:/usr/libexec && command -v "$1"); }

# needs PROGRAM PACKAGE
needs() { has "$1" >/dev/null || die "test: $1 is missing; install it, for example: apt-get install $2"; }

# Exports MQ_MYSQLD, the server that tests and the demo start. MariaDB also installs a program of that name.
find_mysql() {
  MQ_MYSQLD=$(has "${MQ_MYSQLD:-mysqld}") && "$MQ_MYSQLD" --version | grep -v MariaDB ||
    die "test: MySQL 8.0 or 8.4 is missing; install it, for example: micromamba create -p DIR -c conda-forge mysql-server=8.4, and set MQ_MYSQLD=DIR/bin/mysqld"
  case $MQ_MYSQLD in /*) export MQ_MYSQLD ;; *) export MQ_MYSQLD="$PWD/$MQ_MYSQLD" ;; esac
}

# test_production OPTIONS...: rehearses the production guide, outside Maven so that its progress is visible.
test_production() {
  [ "$(uname)" = Linux ] || die "test --production needs Linux, because each of its machines has a loopback address of its own"
  needs bash bash; needs openssl openssl; needs setsid util-linux; needs setpriv util-linux
  case " $* " in *" --on mysql "* | *" --on=mysql "*) find_mysql ;; esac
  # A run without --drill includes mix-languages.
  case " $* " in *" --drill"*) drills=$* ;; *) drills=mix-languages ;; esac
  case $drills in *mix-languages*) needs haproxy haproxy; prepare_python_bank; prepare_node_bank ;; esac
  compiled=$ROOT/tests/production-rehearsal/target
  # The class path is absolute, so a copied or moved tree needs its own.
  grep -qsF "$(cd "$ROOT" && pwd -P)/samples/" "$compiled/class-path" || rm -f "$compiled/built"
  prepare_server tests/production-rehearsal
  java_exec 384m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$compiled/classes:$(cat "$compiled/class-path")" \
    io.escrowmq.rehearsal.RehearsalCommand --tree "$ROOT" "$@"
}

# test_on mariadb|mysql|ignite: the tests of that database's profile, and then the demo on the database.
test_on() {
  storage=jdbc DATABASE_KIT=mariadb threads=2C
  case ${1:-} in
    mariadb) needs mariadbd mariadb-server; DATABASE_CLASS=DevMariaDb ;;
    mysql) find_mysql; DATABASE_CLASS=DevMySql ;;
    # Each module starts a cluster.
    ignite) fetch_ignite; build_ignite_plugin; storage=ignite threads=1 ;;
    *) die "test: --on wants mariadb, mysql or ignite, the databases that ./mq test --all does not bring along" ;;
  esac
  run_tests -T $threads "-P$1" -Dcyclonedx.skip=true integration-test failsafe:verify && demo --storage $storage
}

run_test_command() {
  # Listing the parts needs no JDK.
  case "${1:-} ${2:-}" in '--parts run') find_java javac ;; '--parts '*) ;; *) find_java javac ;; esac
  case " $* " in *" --production "*) test_production "$@" ;; esac
  option=${1:-}
  [ $# -eq 0 ] || shift
  case $option in
    # MQ_MAVEN_ARGS may select modules itself.
    '') if [ -n "${MQ_MAVEN_ARGS:-}" ]; then test_tree test; else test_tree test -pl "$(modules_with_unit_tests)" -am; fi ;;
    --all) test_tree verify ;;
    --long) find_python; test_tree verify -Pcampaign,applications,javadoc ;;
    --on) test_on "$@" ;;
    # One engine at a time, because each takes a gigabyte of memory.
    --power-cuts)
      has mariadbd >/dev/null || { echo "not on MariaDB, which is not installed"; set -- -Dtest.excluded-groups=mariadb; }
      run_tests -Ppower-cuts "$@" -am integration-test failsafe:verify \
        -pl :spi-storage-testkit-tests,:storage-commitlog-tests,:storage-rocksdb-tests,:storage-jdbc-tests,:storage-raft-tests ;;
    --simulate) simulate "$@" ;;
    --parts) parts "$@" ;;
    --gate) run_gate "$@" ;;
    *) die "test: unknown option $option; try ./mq test --help" ;;
  esac
}
