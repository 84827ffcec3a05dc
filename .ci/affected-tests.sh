# shellcheck shell=sh disable=SC2034,SC2154
# steel test --since: finds the tests that a change can affect. The rule errs towards running too much:
#   a main class            the tests of its module, and of the modules that depend on it
#   a test or a fixture     the tests that name it, directly or through other test classes
#   a page of the manual    the tests that name a page, directly or through other test classes
#   any other file          all tests
# Every change also selects the project's own rules, which read all sources. Paths are relative to the checkout, and stand
# one on each line. Read by tests.sh, whose functions and variables it uses.

# changed_files REV: what differs from the revision, including files that are not committed or not tracked.
changed_files() {
    git diff --name-only --no-renames "$1" -- && git ls-files --others --exclude-standard
}

# test_sources MODULE...
test_sources() {
    for module in "$@"; do
        [ ! -d "$module/src/test/java" ] || find "$module/src/test/java" -name '*.java'
    done
}

# Prints the modules of the build. Each comes after those that it depends on.
build_modules() {
    sed -n 's|^ *<module>\(.*\)</module>$|\1|p' pom.xml
}

# with_dependents MODULE: that module, and those that depend on it directly or indirectly.
with_dependents() {
    echo "$1"
    artifacts=${1##*/}
    for module in $(build_modules); do
        if grep -qE "org\.steelworks</groupId>\s*<artifactId>($artifacts)</artifactId>" "$module/pom.xml"; then
            echo "$module"
            artifacts="$artifacts|${module##*/}"
        fi
    done
}

# with_users SOURCES: reads test sources, and adds those of the list SOURCES that name them, directly or indirectly.
with_users() {
    found=$(LC_ALL=C sort -u)
    while [ -n "$found" ]; do
        names=$(printf '%s\n' "$found" | sed 's|.*/||; s|\.java$||')
        more=$({
            printf '%s\n' "$found"
            printf '%s\n' "$1" | xargs grep -lwF -e "$names"
        } | LC_ALL=C sort -u)
        [ "$more" != "$found" ] || break
        found=$more
    done
    printf '%s\n' "$found"
}

# sources_affected_by FILE SOURCES: the test sources of the list SOURCES that one changed file can affect.
# shellcheck disable=SC2046
sources_affected_by() {
    case $1 in
        */src/main/java/*) test_sources $(with_dependents "${1%%/src/*}") ;;
        */src/test/java/*.java)
            # No test names a listener that JUnit finds as a service.
            if grep -rqsw "$(basename "$1" .java)" "${1%%/src/*}/src/test/resources/META-INF"; then
                test_sources $(with_dependents "${1%%/src/*}")
            else
                echo "$1" | with_users "$2"
            fi
            ;;
        */src/*) printf '%s\n' "$2" ;;
        docs/* | *.md) printf '%s\n' "$2" | xargs grep -lE '"(\.\./)?docs[/"]|\.md"' | with_users "$2" ;;
        *) printf '%s\n' "$2" ;;
    esac
}

# Reads changed files, and prints "run FILE" or "skip FILE" for each test class.
classify_tests() {
    # shellcheck disable=SC2046
    all=$(test_sources $(build_modules) | LC_ALL=C sort)
    # One main class of a module stands for the others, and one page for the manual.
    sed 's|/src/main/java/.*|/src/main/java/any|; s|^docs/.*|docs/any|' | sort -u | {
        while IFS= read -r changed; do
            [ -n "$changed" ] || continue
            printf '%s\n' "$all" | grep -E '/(architecture|docs)/[^/]*$'
            sources_affected_by "$changed" "$all"
        done
        printf '%s\n' "$all" | sed 's/^/test /'
    } | awk '$1 != "test" { affected[$1] = 1; next } /Test\.java$/ { print ($2 in affected ? "run" : "skip"), $2 }'
}

# Reads the lines of classify_tests, and prints the Surefire patterns that exclude the skipped classes.
skip_patterns() {
    sed -n 's|^skip .*/src/test/java/\(.*\)\.java$|,!\1|p' | tr -d '\n'
}

# describe_selection REV: reads the lines of classify_tests, and says for each module how many classes are left out.
describe_selection() {
    awk -v revision="$1" '
        {
            module = substr($2, 1, index($2, "/src/") - 1)
            if (!classes[module]++) order[++modules] = module
            if ($1 == "skip") { skipped[module]++; allSkipped++ }
        }
        END {
            printf "steel test: the changes since %s can affect %d of %d test classes\n", revision, NR - allSkipped, NR
            for (i = 1; i <= modules; i++) {
                module = order[i]
                if (skipped[module]) printf "steel test: left out: %d of %d in %s\n", skipped[module], classes[module], module
            }
        }'
}

# Sets skipped to the patterns that leave out the tests which no change can affect. Exits if nothing has changed.
select_affected_tests() {
    git -C "$home" rev-parse --quiet --verify "$since^{commit}" >/dev/null 2>&1 \
        || fail "--since $since: Git knows no such commit in $home. Give a commit or a branch, such as HEAD or main" 4
    changes=$(cd "$home" && changed_files "$since") || fail "--since $since: Git could not list the changes"
    if [ -z "$changes" ]; then
        echo "steel test: nothing has changed since $since, so all tests are left out"
        exit 0
    fi
    mkdir -p "$state"
    printf '%s\n' "$changes" | (cd "$home" && classify_tests) >"$state/test-selection"
    skipped=$(skip_patterns <"$state/test-selection")
    report_selection
}

report_selection() {
    describe_selection "$since" <"$state/test-selection"
    echo "steel test: $state/test-selection lists each class. No test of --long, --real or --cuda is selected"
}
