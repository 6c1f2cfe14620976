# Runs EscrowMQ's programs. Read by the installed command (bin/mq) and by that of a source tree, which set before:
#   SERVER_JAR, MIGRATE_JAR, CHECK_JAR
#                            the programs, each with its libraries in the folder lib beside it
#   START_CACHE              file that lets the server start fast, if it exists; may be empty
#   CONFIG                   file with the server's settings; may be empty
#   prepare_server           a function that is called before the server starts
#   help                     a function that prints all commands
#   MQ_COMMAND               how this command is typed here: what the server suggests begins with it; may be set by the caller

JAVA_FLAGS="--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:+UseCompactObjectHeaders"
SERVER_FLAGS=$JAVA_FLAGS
# Large pages where the system has some at hand: a tenth less CPU time for a transactional message. Only Linux knows the flag.
[ "$(uname)" != Linux ] || SERVER_FLAGS="$SERVER_FLAGS -XX:+UseTransparentHugePages"

die() { echo "mq: $*" >&2; exit 1; }

# called PATH: as one word for a shell.
called() { case "$1" in *[!A-Za-z0-9_./+-]*) printf "'%s'" "$1" ;; *) echo "$1" ;; esac; }

# ---- finding Java --------------------------------------------------------------------------------

# is_java25 FOLDER [javac]: a Java 25 is installed there, with the compiler if it is asked for.
is_java25() {
  [ -x "$1/bin/java" ] && { [ -z "${2:-}" ] || [ -x "$1/bin/$2" ]; } || return 1
  if [ -r "$1/release" ]; then grep -q '^JAVA_VERSION="25[."]' "$1/release"
  else "$1/bin/java" -version 2>&1 | grep -q 'version "25[."]'; fi
}

# The folder of the java that the PATH finds.
java_on_path() {
  found=$(command -v java) || return 0
  while [ -L "$found" ]; do
    target=$(readlink "$found")
    case "$target" in /*) found=$target ;; *) found=$(dirname "$found")/$target ;; esac
  done
  dirname "$(dirname "$found")"
}

# find_java [javac]: sets JAVA_HOME, or says how to get a Java 25.
find_java() {
  if [ -n "${MQ_JAVA_HOME:-}" ]; then
    is_java25 "$MQ_JAVA_HOME" "${1:-}" || die "MQ_JAVA_HOME=$MQ_JAVA_HOME is not a JDK 25; point it at one or unset it"
    export JAVA_HOME="$MQ_JAVA_HOME"
    return
  fi
  for home in "$ROOT/runtime" "${JAVA_HOME:-/none}" "$(java_on_path)" /usr/lib/jvm/* /usr/java/* /usr/local/java/* /opt/java/* \
      /opt/jdk* /opt/*jdk* "${HOME:-/none}"/.sdkman/candidates/java/* "${HOME:-/none}"/.asdf/installs/java/* \
      "${HOME:-/none}"/.local/share/mise/installs/java/* "${HOME:-/none}"/.jdks/* \
      /Library/Java/JavaVirtualMachines/*/Contents/Home "${HOME:-/none}"/Library/Java/JavaVirtualMachines/*/Contents/Home \
      /opt/homebrew/opt/openjdk@25 /usr/local/opt/openjdk@25 /home/linuxbrew/.linuxbrew/opt/openjdk@25; do
    if is_java25 "$home" "${1:-}"; then export JAVA_HOME="$home"; return; fi
  done
  die "no JDK 25 found. Any of these helps:
  - install one: $(install_java)
  - unpack one anywhere and name its folder: MQ_JAVA_HOME=/opt/jdk-25
  - without the internet: put an unpacked one at $ROOT/runtime"
}

# How this system gets a Java 25.
install_java() {
  if command -v brew >/dev/null; then echo "brew install openjdk@25"
  elif command -v apt-get >/dev/null; then echo "apt-get install temurin-25-jdk, from the packages of https://adoptium.net/installation/linux"
  elif command -v dnf >/dev/null; then echo "dnf install temurin-25-jdk, from the packages of https://adoptium.net/installation/linux"
  else echo "https://adoptium.net has them for every system"; fi
}

# ---- running -------------------------------------------------------------------------------------

# java_exec HEAP ARGS...: replaces this process, so signals and the exit status are Java's own.
java_exec() {
  heap=$1; shift
  export MQ_COMMAND
  # shellcheck disable=SC2086
  exec "$JAVA_HOME/bin/java" $JAVA_FLAGS "-Xmx$heap" ${MQ_JAVA_OPTS:-} "$@"
}

# Lets the server start in a fraction of the time and answer its first messages sooner: a rehearsal in a scratch folder shows
# the JVM which classes that takes (JEP 483). Only a convenience: without the file, or with an outdated one, the server starts
# as well. It must not find the settings of the real server, whose database it would open: neither in the environment nor in
# the working directory.
prepare_start_cache() {
  echo "preparing fast starts of the server" >&2
  # Not in /tmp, which may be full, read-only, or mounted noexec.
  scratch=$(mktemp -d "${START_CACHE%/*}/rehearsal.XXXXXX") || { echo "mq: starts stay slow: ${START_CACHE%/*} cannot be written" >&2; return 0; }
  (
    cd "$scratch" || exit
    # shellcheck disable=SC2086
    exec env -i "PATH=$PATH" "$JAVA_HOME/bin/java" $SERVER_FLAGS "-Xmx${MQ_HEAP:-1g}" "-XX:AOTCacheOutput=$START_CACHE" -jar "$SERVER_JAR" \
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

# server OPTIONS...: translates them into settings and runs the server.
server() {
  count=$#
  while [ "$count" -gt 0 ]; do
    option=$1; shift; count=$((count - 1))
    case "$option" in
      --data|--storage|--set|--config)
        [ "$count" -gt 0 ] || die "server: $option needs a value"
        value=$1; shift; count=$((count - 1)) ;;
      -h|--help)
        echo "usage: ${MQ_COMMAND:-mq} server [options]"
        help | sed -n '/^  server /,/^  config /p' | sed '$d'
        echo "All settings, also those of its ports: docs/operating/settings.md"
        return ;;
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
  prepare_server
  set -- -XX:+ExitOnOutOfMemoryError -jar "$SERVER_JAR" "$@"
  [ ! -f "$START_CACHE" ] || set -- "-XX:AOTCache=$START_CACHE" "$@"
  JAVA_FLAGS=$SERVER_FLAGS
  java_exec "${MQ_HEAP:-1g}" "$@"
}

# client ARGS...: the command line client inside the server jar.
client() {
  [ -z "$CONFIG" ] || export MQ_CONFIG="$CONFIG"
  # Moving a store is work for a server's heap and compiler.
  case "${1:-} ${2:-}" in 'storage copy'|restore\ *) java_exec "${MQ_HEAP:-1g}" -jar "$SERVER_JAR" cli "$@" ;; esac
  # A program of its own: it has JUnit, which no server should.
  if [ "${1:-} ${2:-}" = 'storage check' ]; then shift 2; java_exec "${MQ_HEAP:-1g}" -jar "$CHECK_JAR" "$@"; fi
  java_exec 128m -XX:TieredStopAtLevel=1 -jar "$SERVER_JAR" cli "$@"
}

migrate() { java_exec "${MQ_HEAP:-1g}" -jar "$MIGRATE_JAR" "$@"; }
