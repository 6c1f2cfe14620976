# Runs EscrowMQ's programs. Sourced by the installed command (bin/mq) and by the source tree's command, which first define:
#   SERVER_JAR, MIGRATE_JAR, CHECK_JAR
#                            the programs, each with its libraries in the directory lib beside it
#   START_CACHE              the class cache that speeds up the server's start, if the file exists; may be empty
#   CONFIG                   file with the server's settings; may be empty
#   prepare_server           a function that is called before the server starts
#   HELP, LAYOUT             the file help.txt, and which of its lines apply: tree or installed
#   MQ_COMMAND               how the user invokes this command, used in the commands that the server suggests; may be set by the caller

JAVA_FLAGS="--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:+UseCompactObjectHeaders"
# Objects that survive two collections are long-lived here, and copying them again would only lengthen the pauses.
# A server without a collection for a minute runs one, which returns unused heap to the operating system.
SERVER_FLAGS="$JAVA_FLAGS -XX:MaxTenuringThreshold=1 -XX:G1PeriodicGCInterval=60000"
# G1 marks the heap when 60 % of it is old, and then leaves 60 % free (see StartupHeapShrinker). With its defaults, G1 marks a small
# heap after every third collection, and each marking includes a pause of 20 ms.
SERVER_FLAGS="$SERVER_FLAGS -XX:-G1UseAdaptiveIHOP -XX:InitiatingHeapOccupancyPercent=60"
# An array of half a region or more makes G1 start a marking, which slows down the next call of every compiled method. The chunks of a
# replicated log have up to 2 MB. A heap below 200 MB would have too few regions of this size.
case "-Xmx${MQ_HEAP:-1g} ${MQ_JAVA_OPTS:-}" in
  *-Xmx[0-9][0-9][mM]* | *-Xmx1[0-9][0-9][mM]*) ;;
  *) SERVER_FLAGS="$SERVER_FLAGS -XX:G1HeapRegionSize=4m" ;;
esac
# With its defaults, the optimizing JIT compiler inlines the same large methods into many callers, and needs over twice the processor time.
SERVER_FLAGS="$SERVER_FLAGS -XX:InlineSmallCode=1000 -XX:FreqInlineSize=100"
# Only on Linux: huge pages save a tenth of the CPU time per transactional message, and trimming returns the native memory that the
# JIT compiler and RocksDB have freed.
[ "$(uname)" != Linux ] || SERVER_FLAGS="$SERVER_FLAGS -XX:+UseTransparentHugePages -XX:TrimNativeHeapInterval=5000"

# For --small: the collector and the compiler that need the least memory, and no huge pages.
SMALL_FLAGS="$JAVA_FLAGS -XX:+UseSerialGC -XX:NewRatio=4 -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=32m -Xms16m"
[ "$(uname)" != Linux ] || SMALL_FLAGS="$SMALL_FLAGS -XX:TrimNativeHeapInterval=5000"

die() { echo "mq: $*" >&2; exit 1; }

# called PATH: prints the path, quoted as one shell word if necessary.
called() { case "$1" in *[!A-Za-z0-9_./+-]*) printf "'%s'" "$1" ;; *) echo "$1" ;; esac; }

# ---- help ----------------------------------------------------------------------------------------

# help_page NAME: prints a page of HELP, and fails if there is no such page.
help_page() {
  awk -v page="== $1" -v layout="$LAYOUT" '
    /^== / { inside = ($0 == page); found += inside; next }
    inside { sub("^" layout ":", ""); if (layout == "installed") gsub(/\.\/mq/, "mq"); if (!/^(tree|installed):/) print }
    END { exit !found }' "$HELP"
}

# help [COMMAND...]: prints the overview, or the help of a command.
help() {
  case "${1:--h}" in -h|--help) set -- help ;; esac
  help_page help >/dev/null || die "help: $HELP is missing or damaged; restore it from the release"
  # Printing also fails on a closed pipe, which says nothing about the page.
  help_page "$*" >/dev/null || exec sh "$0" "$@" --help
  help_page "$*"
}

# exit_with_help PAGE ARGS...: prints the page and exits, if the arguments ask for help.
exit_with_help() {
  case " $* " in *" -h "* | *" --help "*) help_page "$1"; exit ;; esac
}

# ---- finding Java --------------------------------------------------------------------------------

# is_java25 FOLDER [javac]: whether the folder contains Java 25, including the compiler if javac is given.
is_java25() {
  [ -x "$1/bin/java" ] && { [ -z "${2:-}" ] || [ -x "$1/bin/$2" ]; } || return 1
  if [ -r "$1/release" ]; then grep -q '^JAVA_VERSION="25[."]' "$1/release"
  else "$1/bin/java" -version 2>&1 | grep -q 'version "25[."]'; fi
}

# Prints the home directory of the java on the PATH, which may be a link or a version manager's script.
java_on_path() { java -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java\.home = //p'; }

# find_java [javac]: sets JAVA_HOME, or exits with instructions for installing Java 25.
find_java() {
  if [ -n "${MQ_JAVA_HOME:-}" ]; then
    is_java25 "$MQ_JAVA_HOME" "${1:-}" || die "MQ_JAVA_HOME=$MQ_JAVA_HOME is not a JDK 25; point it at one or unset it"
    export JAVA_HOME="$MQ_JAVA_HOME"
    return
  fi
  for home in "$ROOT/runtime" "${JAVA_HOME:-/none}" PATH /usr/lib/jvm/*; do
    [ "$home" != PATH ] || home=$(java_on_path)
    if is_java25 "${home:-/none}" "${1:-}"; then export JAVA_HOME="$home"; return; fi
  done
  die "no JDK 25 found. Install one, for example from https://adoptium.net, and put its java on the PATH or set JAVA_HOME"
}

# ---- running -------------------------------------------------------------------------------------

# subject_of OPTION: sets subject to the name of a JVM option. Options that can contradict each other share a name.
subject_of() {
  case "$1" in
    -XX:+UseSerialGC|-XX:+UseParallelGC|-XX:+UseG1GC|-XX:+UseZGC|-XX:+UseShenandoahGC) subject=collector ;;
    -XX:*TenuringThreshold=*) subject=tenuring ;;
    -XX:AOTCache=*|-XX:SharedArchiveFile=*|-Xshare:*) subject=class-cache ;;
    -Xms*) subject=InitialHeapSize ;;
    *) subject=${1#-XX:}; subject=${subject#[+-]}; subject=${subject%%=*} ;;
  esac
}

# is_chosen OPTION: whether the subject of an option -X... is in the list $chosen.
is_chosen() {
  case "$1" in -X*) subject_of "$1" ;; *) return 1 ;; esac
  case "$chosen" in *" $subject "*) ;; *) return 1 ;; esac
}

# larger_size SIZE SIZE: prints the larger of two sizes such as 512m and 2G.
larger_size() {
  awk -v a="$1" -v b="$2" '
    function bytes(size) { return size * 1024 ^ index("kmgt", tolower(substr(size, length(size)))) }
    BEGIN { print (bytes(a) < bytes(b) ? b : a) }'
}

# java_exec HEAP ARGS...: replaces this process, so signals and the exit status are Java's own.
# JAVA_FLAGS and the JVM options in ARGS are defaults: each is omitted if the user has an option on its subject.
java_exec() {
  heap=$1; shift
  chosen=' '
  for option in ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${MQ_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}; do
    subject_of "$option"
    chosen="$chosen$subject "
    [ "$subject" != InitialHeapSize ] || [ "$heap" = "${MQ_HEAP:-}" ] || heap=$(larger_size "$heap" "${option##*[s=]}")
  done
  defaults=''
  for option in $JAVA_FLAGS; do is_chosen "$option" || defaults="$defaults $option"; done
  for option; do
    shift
    case "$option" in -jar|-cp) chosen='' ;; esac
    is_chosen "$option" || set -- "$@" "$option"
  done
  export MQ_COMMAND
  # shellcheck disable=SC2086
  exec "$JAVA_HOME/bin/java" $defaults "-Xmx$heap" ${MQ_JAVA_OPTS:-} "$@"
}

# Creates the class cache (JEP 483), which shortens the server's start and its first responses. A warm-up run in a scratch directory
# shows the JVM which classes are needed. The cache is optional: the server also starts without it, or with an outdated one.
# The warm-up must not find the real server's settings in the environment or the working directory, or it would open that
# server's database. It loads no plug-ins, which would bind their default ports.
prepare_start_cache() {
  echo "preparing fast starts of the server" >&2
  # Not in /tmp, which may be full, read-only, or mounted noexec.
  scratch=$(mktemp -d "${START_CACHE%/*}/rehearsal.XXXXXX") || { echo "mq: starts stay slow: ${START_CACHE%/*} cannot be written" >&2; return 0; }
  (
    cd "$scratch" && mkdir no-plugins || exit
    # shellcheck disable=SC2086
    # Without the character set, a JDK in a folder with a non-ASCII name cannot load its libraries.
    exec env -i "PATH=$PATH" "LC_CTYPE=${LC_ALL:-${LC_CTYPE:-${LANG:-C}}}" MQ_PLUGINS=no-plugins "$JAVA_HOME/bin/java" $SERVER_FLAGS "-Xmx${MQ_HEAP:-1g}" "-XX:AOTCacheOutput=$START_CACHE" -jar "$SERVER_JAR" \
      rehearsal "--escrowmq.data-dir=$scratch/data" --escrowmq.remoting.name-server-port=0 --escrowmq.remoting.port=0 \
      --server.port=0
  ) >"$1" 2>&1 &
  pid=$!
  trap 'kill "$pid" 2>/dev/null; wait "$pid"; rm -rf "$scratch"; exit 130' INT TERM
  wait "$pid"
  trap - INT TERM
  rm -rf "$scratch"
  [ -f "$START_CACHE" ] || echo "mq: starts stay slow; $1 says why" >&2
}

# server OPTIONS...: translates the options into settings and runs the server.
server() {
  count=$#
  small=
  while [ "$count" -gt 0 ]; do
    option=$1; shift; count=$((count - 1))
    case "$option" in
      --data|--storage|--set|--config)
        [ "$count" -gt 0 ] || die "server: $option needs a value"
        value=$1; shift; count=$((count - 1)) ;;
      --dev) set -- "$@" --escrowmq.disposable=true; continue ;;
      --small) small=yes; continue ;;
      *) die "server: unknown option $option; try ${MQ_COMMAND:-mq} server --help" ;;
    esac
    case "$option" in
      --config) CONFIG=$value; continue ;;
      --data) setting=escrowmq.data-dir=$value ;;
      --storage) setting=escrowmq.storage.type=$value ;;
      --set)
        case "$value" in
          escrowmq.*=*|server.*=*|logging.*=*|management.*=*) setting=$value ;;
          ?*=*) setting=escrowmq.$value ;;
          *) die "server: --set wants KEY=VALUE, not '$value'" ;;
        esac ;;
    esac
    set -- "$@" "--$setting"
  done
  if [ -n "$CONFIG" ]; then
    [ -r "$CONFIG" ] || die "server: $CONFIG cannot be read; it is the file with the settings, see --config"
    case "$CONFIG" in *.yaml|*.yml|*.properties) ;; *) die "server: $CONFIG has to be called something.yaml or something.properties" ;; esac
    set -- "--spring.config.additional-location=file:$CONFIG" "$@"
  fi
  # The class cache would take about 100 MB.
  # shellcheck disable=SC2034
  [ -z "$small" ] || MQ_FAST_START=no
  prepare_server
  set -- -XX:+ExitOnOutOfMemoryError -jar "$SERVER_JAR" "$@"
  if [ -n "$small" ]; then
    export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-2}"
    JAVA_FLAGS=$SMALL_FLAGS
    java_exec "${MQ_HEAP:-64m}" "$@"
  fi
  [ ! -f "$START_CACHE" ] || set -- "-XX:AOTCache=$START_CACHE" "$@"
  JAVA_FLAGS=$SERVER_FLAGS
  java_exec "${MQ_HEAP:-1g}" "$@"
}

# client ARGS...: the command line client inside the server jar.
client() {
  [ -z "$CONFIG" ] || export MQ_CONFIG="$CONFIG"
  # Copying, promoting, rescuing or restoring a store needs a server's heap size and the optimizing JIT compiler.
  case "${1:-} ${2:-}" in 'storage copy'|'cluster promote'|'cluster rescue'|restore\ *) java_exec "${MQ_HEAP:-1g}" -jar "$SERVER_JAR" cli "$@" ;; esac
  # A separate program, because it contains JUnit, which must not be in the server.
  if [ "${1:-} ${2:-}" = 'storage check' ]; then shift 2; java_exec "${MQ_HEAP:-1g}" -jar "$CHECK_JAR" "$@"; fi
  # These commands hold batches of messages of up to 4 MiB each.
  case "${1:-} ${2:-}" in
    'message send'|'message tail'|'message consume') java_exec 512m -XX:TieredStopAtLevel=1 -jar "$SERVER_JAR" cli "$@" ;;
  esac
  java_exec 128m -XX:TieredStopAtLevel=1 -jar "$SERVER_JAR" cli "$@"
}

migrate() { java_exec "${MQ_HEAP:-1g}" -jar "$MIGRATE_JAR" "$@"; }
