#!/bin/sh
# Rewrites docs/images from a real run on a local cluster in which a worker is killed.
# Needs Maven, /usr/bin/chromium and a font with Chinese characters, for the dashboard's language button.
set -eu
cd "$(dirname "$0")/.."
exec mvn -q test -pl ops -am -Dtest=Screenshots -Dsurefire.failIfNoSpecifiedTests=false "$@"
