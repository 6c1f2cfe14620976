#!/bin/sh
# build-release.sh COMMIT: builds a release's server, SQL worker and starter from the Git history, in target/releases/COMMIT.
# A complete build is reused. Nothing is installed.
set -eu
commit=${1:?name the commit of a release}
cd "$(dirname "$0")/../.."
folder=$PWD/target/releases/$commit
[ ! -f "$folder/built" ] || exit 0
git cat-file -e "$commit^{commit}" || { echo "this clone lacks the commit $commit; run git fetch --unshallow" >&2; exit 1; }
rm -rf "$folder"
mkdir -p "$folder"
git archive "$commit" | tar -x -C "$folder"
cd "$folder"
unset MAVEN_BASEDIR MAVEN_PROJECTBASEDIR
mvn -B -Dquick -Dcyclonedx.skip=true -pl :mq-server,:job-worker,:escrowmq-spring-boot-starter -am package
touch built
