# ./mq release. Sourced by the source tree's command, whose functions and variables it uses, as it does those of tests/tiers.sh.
# The release is built in a clone, so that it contains nothing of earlier builds, and a failure leaves the source tree unchanged.

COMPATIBILITY=tests/compatibility-tests

check_release() {
  number='(0|[1-9][0-9]*)'
  [ "$(printf '%s\n' "$1" | grep -Ecvx "$number\\.$number\\.$number")" = 0 ] ||
    die "release: '$1' is not a version; write three numbers, such as 1.2.0"
  [ "$(printf '%s\n' "$1" "${VERSION%-SNAPSHOT}" | sort -t . -k 1,1n -k 2,2n -k 3,3n | tail -1)" = "$1" ] ||
    die "release: $1 is lower than $VERSION, the version of this tree; choose a higher version, or check out that release"
  changes=$(git -C "$ROOT" status --porcelain) || die "release: $ROOT is not a Git working tree; run the command in a clone"
  [ -z "$changes" ] || die "release: the tree has uncommitted changes; commit or remove them:
$changes"
  grep -q "^## $1 (" "$ROOT/CHANGELOG.md" || die "release: CHANGELOG.md has no heading '## $1 (DATE)'; add the section and commit it"
  tagged=$(git -C "$ROOT" rev-parse -q --verify "refs/tags/v$1^{commit}")
  if $recorded; then
    [ "$tagged" = "$(git -C "$ROOT" rev-parse HEAD)" ] ||
      die "release: $1 is already released, and this commit lacks the tag v$1; check out that release, or choose a higher version"
  else
    [ -z "$tagged" ] || die "release: the tag v$1 exists; choose a higher version, or delete the tag if it was never published"
    check_parts
    check_recording
  fi
}

check_parts() {
  open=$(open_gate_parts) || exit
  [ -z "$open" ] || die "release: these parts of the gate have not passed on the source tree $(source_tree); run $MQ_COMMAND test --gate, and commit $RESULTS
$open"
  failed=$(failed_parts)
  [ -z "$failed" ] || die "release: these parts have failed; fix the causes, run them with $MQ_COMMAND test --parts run NAME, and commit $RESULTS
$failed"
  skipped=$(list_parts | awk '$2 == "skipped"')
  [ -z "$skipped" ] || printf '%s\n' "these nightly parts were skipped:" "$skipped" >&2
}

check_recording() {
  git -C "$ROOT" var GIT_COMMITTER_IDENT >/dev/null || die "release: Git cannot commit; set user.name and user.email"
  { command -v faketime && command -v gcc && command -v mariadb-dump && has mariadbd && ls /usr/lib/postgresql/*/bin/pg_ctl; } >/dev/null 2>&1 ||
    die "release: recording the stores needs Debian or Ubuntu with these packages: apt-get install faketime gcc postgresql mariadb-server"
}

# replace_version OLD NEW PATHS...: replaces the project's own version in dependencies, file names and sample output.
replace_version() {
  old=$(echo "$1" | sed 's/\./\\./g') new=$2; shift 2
  git grep -l "$old" -- "$@" | xargs sed -E -i \
    -e "/<groupId>io\\.escrowmq</,/<version>|<\\/dependency>/s/<version>$old</<version>$new</" \
    -e "s/(escrowmq[-_:]|escrowmq-[a-z0-9-]+:|escrowmq\\.version>|version=|\"version\":\")$old/\\1$new/g"
}

# set_version OLD NEW: the manual's examples name the version of the poms, which is the one that ./mq install provides.
set_version() { replace_version "$1" "$2" '*pom.xml' README.md 'docs/*.md' ':!docs/operating/upgrading.md'; }

# Commits and tags the release. The next commit has another version, and no records.
commit_release() {
  next=${release%.*}.$((${release##*.} + 1))-SNAPSHOT
  git commit -q -m "release: $release" -m "Sets the version, and records the baselines." &&
    git tag -a -m "EscrowMQ $release" "v$release" &&
    set_version "$release" "$next" && : >"$RESULTS" &&
    git commit -q -a -m "release: continue as $next" -m "Only the commit with the tag v$release has that version."
}

# Builds everything, deploys the libraries into a folder, and records the protocols' baselines unless they are recorded.
build_release() {
  others=$PACKAGED profiles=applications,javadoc
  rm -rf target/libraries
  $recorded || others=$others,:compatibility-tests profiles=$profiles,baselines
  maven building mq-release.log -T 1C -Dquick "-P$profiles" -Dmaven.install.skip=true \
    "-DaltDeploymentRepository=release::file:target/libraries" -pl "$LIBRARIES,$others" -am deploy || { show_errors >&2; return 1; }
  # shellcheck disable=SC2046
  (cd target/libraries/io/escrowmq && rm -rf dev-* $(echo "$others" | tr ,: '  '))
}

write_packages() {
  # shellcheck disable=SC2086
  "$JAVA_HOME/bin/java" $JAVA_FLAGS -Xmx512m -XX:+UseSerialGC -jar tools/packaging/target/packaging.jar \
    --tree "$ROOT" --libraries target/libraries "$@" >/dev/null
}

# The clock is set back, so that the stored delays and leases have expired on every machine that opens the stores.
write_stores() (
  # Not in the tree, which PostgreSQL's account may be unable to read.
  preload=$(mktemp -d) && trap 'rm -rf "$preload"' EXIT &&
    gcc -shared -fPIC -o "$preload/plain-epoll.so" tools/packaging/plain-epoll.c -ldl && chmod -R a+rX "$preload" &&
    cd "$COMPATIBILITY" || exit
  # Only the library is used: the command faketime shares a semaphore that PostgreSQL's account cannot open.
  # shellcheck disable=SC2086
  LD_PRELOAD=$preload/plain-epoll.so:$(faketime -m -f +0 printenv LD_PRELOAD) FAKETIME=-500d FAKETIME_DISABLE_SHM=1 NO_FAKE_STAT=1 \
    FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 LC_ALL=C.UTF-8 \
    "$JAVA_HOME/bin/java" $JAVA_FLAGS -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "target/test-classes:$(cat target/class-path)" \
    "-Descrowmq.server.jar=$ROOT/mq-server/target/mq-server.jar" "-Dstores.version=$release" -Drocketmq.log.root=target/client-logs \
    -Drocketmq.log.level=warn io.escrowmq.compatibility.StoreWriter >"$ROOT/target/mq-stores.log"
)

# step TITLE FUNCTION ARGS...: runs the function, unless an earlier run for this commit and version has completed it.
step() {
  title=$1; shift
  [ "$(cat "target/done-$1" 2>/dev/null)" != "$*" ] || return 0
  echo "$title" >&2
  "$@" || die "release: $title failed. The source tree is unchanged, and the same command continues at this step"
  echo "$*" >"target/done-$1"
}

# release VERSION [--base TAR]
release() {
  case "$#:${2:-}" in
    1:) ;;
    3:--base) [ -r "$3" ] || die "release: --base: $3 cannot be read"; set -- "$1" --base "$(realpath "$3")" ;;
    *) die "release: the arguments are VERSION [--base TAR]; try $MQ_COMMAND release --help" ;;
  esac
  release=$1; shift
  stores=$COMPATIBILITY/src/test/resources/stores/$release
  if [ -e "$ROOT/$stores" ]; then recorded=true; else recorded=false; fi
  check_release "$release"
  ! $recorded || echo "the baselines of $release are already recorded; only its files are built" >&2
  find_java javac
  tree=$ROOT
  ROOT=$tree/target/release/$release-$(git -C "$tree" rev-parse --short HEAD)
  [ -d "$ROOT/target" ] || { rm -rf "$tree/target/release" && git -c advice.detachedHead=false clone -q "$tree" "$ROOT"; } ||
    die "release: cannot clone the tree into $ROOT"
  mkdir -p "$ROOT/target" && cd "$ROOT" || exit 1
  $recorded || step "setting the version" set_version "$VERSION" "$release"
  step "building" build_release
  step "writing the packages" write_packages "$@"
  $recorded || step "recording the stores" write_stores
  [ "$(git -C "$tree" rev-parse HEAD)$(git -C "$tree" status --porcelain)" = "$(git rev-parse HEAD)" ] ||
    die "release: the source tree has changed during the build; undo or commit the change, and repeat the command"
  rm -rf "$tree/target/dist" && cp -R target/dist "$tree/target/dist" || die "release: cannot copy the packages from $ROOT"
  $recorded || { git add -A && git diff-index --cached --binary HEAD | git -C "$tree" apply --index --whitespace=nowarn; } ||
    die "release: cannot copy the version and the baselines from $ROOT"
  cd "$tree" || exit 1
  $recorded || commit_release || die "release: Git could not commit or tag; reset the tree to ${ROOT##*-}, delete a tag v$release, and repeat the command"
  rm -rf target/release
  ls -1 "$tree"/target/dist/*
  echo "EscrowMQ $release is built, and nothing is published."
  $recorded || echo "Its commit has the tag v$release, and the tree continues as $next. Push both without a rebase: git push --follow-tags"
}
