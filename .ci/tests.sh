# shellcheck shell=sh
# steel test: what it installs, which tests it runs, and what it says of them. Read by the launcher, whose functions
# and variables it uses.

# install_package PACKAGE WHAT: installs what the tests need, as root on Debian, or names the command to type.
install_package() {
    advice="$2. Type:  apt-get update && apt-get install -y $1"
    if [ "$(id -u)" -ne 0 ] || ! command -v apt-get >/dev/null 2>&1; then
        fail "$advice (as root)"
    fi
    printf 'steel: installing %s for the tests\n' "$1" >&2
    mkdir -p "$state"
    { apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$1"; } \
        >"$state/$1.log" 2>&1
}

ensure_chromium() {
    for browser in chromium chromium-browser google-chrome; do
        command -v "$browser" >/dev/null 2>&1 && return
    done
    install_package chromium "the tests of the dashboard need Chromium" \
        || fail "installing Chromium failed, see $state/chromium.log; $advice"
}

# Programs that a model wrote run in a cage that bubblewrap makes, with the system's Python.
ensure_bubblewrap() {
    for needed in "bwrap bubblewrap" "/usr/bin/python3 python3"; do
        command -v "${needed% *}" >/dev/null 2>&1 && continue
        package=${needed#* }
        install_package "$package" "the tests of generated programs need $package" \
            || fail "installing $package failed, see $state/$package.log; $advice"
    done
}

# Hosts are reached with the client of whoever types the command.
ensure_ssh() {
    command -v ssh >/dev/null 2>&1 && return
    install_package openssh-client "the tests of hosts need ssh" \
        || fail "installing ssh failed, see $state/openssh-client.log; $advice"
}

# The tests start servers of their own: the package must not make one that runs from then on.
ensure_postgresql() {
    for server in "$(command -v initdb)" /usr/lib/postgresql/*/bin/initdb /usr/pgsql-*/bin/initdb; do
        [ -x "$server" ] && return
    done
    choices=/etc/postgresql-common/createcluster.d
    if [ "$(id -u)" -eq 0 ]; then
        mkdir -p "$choices" && echo 'create_main_cluster = off' >"$choices/steelworks-tests.conf"
    fi
    install_package postgresql "the tests of the job journal need PostgreSQL's server programs"
    installed=$?
    rm -f "$choices/steelworks-tests.conf"
    [ "$installed" -eq 0 ] || fail "installing PostgreSQL failed, see $state/postgresql.log; $advice"
}

# ensure_program PROGRAM PACKAGE PURPOSE
ensure_program() {
    command -v "$1" >/dev/null 2>&1 && return
    install_package "$2" "the tests of $3 need $2" || fail "installing $2 failed, see $state/$2.log; $advice"
}

# .ci/lint installs its tools into a virtual environment.
ensure_venv() {
    python3 -c 'import ensurepip, venv' 2>/dev/null && return
    install_package python3-venv "the checks of Python and shell files need Python's venv" \
        || fail "installing python3-venv failed, see $state/python3-venv.log; $advice"
}

run_tests() {
    goldens=
    mode=all
    since=HEAD
    usage='usage: steel test [--goldens DIR] [arguments for Maven]
       steel test --quick [--since REV] [arguments for Maven]
       steel test --long [arguments for Maven]
       steel test --real [arguments for Maven]
       steel test --fault N [arguments for Maven]
Runs the tests of the project, long ones in their short form. With --goldens also those that compare with the reference files in DIR.
Also checks Python files with ruff and mypy, and shell scripts with shellcheck.
--quick  takes less than 4 minutes once the project is compiled: first the tests of what differs from the last commit, or
         from REV, then of the other modules as far as the time reaches; no tests that start processes.
--long   the long forms of the tests that have one (.ci/long-tests): hours.
--real   downloads SmolLM2-135M-Instruct (270 MB) and tests generation, SFT, DPO, GRPO, eval and export with it.
         Takes less than 20 minutes on 2 cores.
--fault  the tests of fault N of docs/internals/faults.md.'
    while [ $# -gt 0 ]; do
        case $1 in
            --goldens)
                [ $# -ge 2 ] || fail "--goldens needs a folder" 2
                goldens=$2
                shift 2
                ;;
            --goldens=*)
                goldens=${1#--goldens=}
                shift
                ;;
            --quick)
                mode=quick
                shift
                ;;
            --long)
                mode=long
                shift
                ;;
            --real)
                mode=real
                shift
                ;;
            --fault)
                [ $# -ge 2 ] || fail "--fault needs a number of docs/internals/faults.md" 2
                mode=fault fault=$2
                shift 2
                ;;
            --fault=*)
                mode=fault fault=${1#--fault=}
                shift
                ;;
            --since)
                [ $# -ge 2 ] || fail "--since needs a revision" 2
                since=$2
                shift 2
                ;;
            --since=*)
                since=${1#--since=}
                shift
                ;;
            -h | --help)
                printf '%s\n' "$usage"
                exit 0
                ;;
            *) break ;;
        esac
    done
    [ "$mode" = quick ] || [ "$since" = HEAD ] || fail "--since belongs to --quick" 2
    if [ -n "$goldens" ]; then
        [ "$mode" = all ] || fail "--goldens does not go with --$mode" 2
        [ -d "$goldens" ] || fail "--goldens $goldens: there is no such folder" 4
        goldens=$(cd "$goldens" && pwd -P)
        set -- "-Dsteel.goldens=$goldens" -Dsurefire.excludedGroups=long,real "$@"
    fi
    need_maven
    if [ "$mode" != real ]; then
        ensure_chromium
        ensure_postgresql
        ensure_bubblewrap
        ensure_ssh
    fi
    [ "$mode" != all ] || ensure_venv
    if [ "$mode" = long ]; then
        ensure_program nft nftables "address translation"
        ensure_program sbatch slurm-wlm "the sbatch script"
    fi
    # Maven compiles for a few minutes in all, which the JVM's second compiler only makes longer
    export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}"
    mkdir -p "$state"
    log=$state/test.log
    : >"$log"
    result=0
    : >"$state/test.begun"
    started=$(date +%s)
    case $mode in
        # many tests wait more than they compute, and most compute on one core
        all)
            "$home/.ci/lint" >"$state/lint.out" 2>&1 || result=1
            cat "$state/lint.out"
            maven_tests -Dsteel.test.forks=2 "$@" verify
            tail -n 1 "$state/lint.out"
            ;;
        real) maven_tests -pl ops -am '-Dtest=RealModel*Test' -Dsurefire.failIfNoSpecifiedTests=false \
            -Dsurefire.excludedGroups=goldens -Dsteel.test.offline=0 "$@" test ;;
        long) long_tests "$@" ;;
        fault) fault_tests "$@" ;;
        quick) quick_tests "$@" ;;
    esac
    remember_times
    summary "$log" "$result" "$(($(date +%s) - started))"
    if [ "$mode" = quick ]; then
        say_left_out
        grep -q '^Ran' "$state/test.ran" || fail "no test ran; see $log"
    fi
    exit "$result"
}

# maven_tests ARGUMENT...: runs Maven, adds to the log and sets result where it fails. A failed test does not keep the tests
# of later modules from running.
maven_tests() {
    { (cd "$home" && mvn -B -ntp -Dmaven.test.failure.ignore=true "$@" 2>&1); echo $? >"$state/test.status"; } | tee -a "$log"
    ended=$(cat "$state/test.status")
    [ "$ended" -eq 0 ] || result=$ended
    grep -qE 'There are test failures|in the fork' "$log" && [ "$result" -eq 0 ] && result=1
    return 0
}

long_tests() {
    tests=$(sed 's/#.*//' "$home/.ci/long-tests" | awk 'NF { print $2 }' | sort -u | paste -sd,)
    parts=$(sed 's/#.*//' "$home/.ci/long-tests" | awk 'NF { print $1 }' | sort -u | paste -sd,)
    lengths=$(sed 's/#.*//' "$home/.ci/long-tests" | awk 'NF { for (i = 3; i <= NF; i++) print "-D" $i }')
    # shellcheck disable=SC2086
    maven_tests -pl "$parts" -am "-Dtest=$tests" -Dsurefire.failIfNoSpecifiedTests=false -Dsteel.test.tier=4 \
        $lengths "$@" test
}

# Classes and methods whose @Faults has the number. Those of LabFaults are run by FailureMatrixSystemTest.
fault_tests() {
    case $fault in '' | *[!0-9]*) fail "--fault $fault: give a number of docs/internals/faults.md" 2 ;; esac
    # shellcheck disable=SC2016
    found=$(cd "$home" && grep -rl '^ *@Faults(' -- */src/test/java | xargs awk -v fault="$fault" '
        /^ *@Faults\(/ { marked = $0 ~ "[^0-9]" fault "[^0-9]" }
        marked && /(class|void) / {
            marked = 0
            test = path[split(FILENAME, path, "[/.]") - 1]
            if (test == "LabFaults") test = "FailureMatrixSystemTest"
            else if ($1 == "void") test = test "#" substr($2, 1, index($2, "(") - 1)
            print path[1], test
        }')
    [ -n "$found" ] || fail "--fault $fault: docs/internals/faults.md has no such fault" 4
    maven_tests -pl "$(printf '%s\n' "$found" | cut -d' ' -f1 | sort -u | paste -sd,)" -am \
        "-Dtest=$(printf '%s\n' "$found" | cut -d' ' -f2 | sort -u | paste -sd,)" -Dsurefire.failIfNoSpecifiedTests=false \
        "-Dsteel.faults=$fault" "$@" test
}

# --- steel test --quick

QUICK_SECONDS=220

# The modules that differ from a revision, untracked files included.
changed_files() {
    (cd "$home" && git diff --name-only "$since" && git ls-files --others --exclude-standard)
}

quick_tests() {
    (cd "$home" && git rev-parse -q --verify "$since^{commit}" >/dev/null 2>&1) \
        || fail "--since $since: there is no such revision here" 4
    changed_files >"$state/changed"
    changed=
    others=
    for m in $modules; do
        if grep -q "^$m/" "$state/changed"; then changed="$changed $m"; else others="$others $m"; fi
    done
    printf 'steel test:%s differs from %s\n' "${changed:- nothing}" "$since"
    printf 'steel test: compiling; the 4 minutes begin after that\n'
    maven_tests -q "$@" test-compile
    [ "$result" -eq 0 ] || return
    quick_end=$(($(date +%s) + QUICK_SECONDS))
    rm -f "$state/quick.left"
    # shellcheck disable=SC2086
    quick_part $changed -- "$@"
    # shellcheck disable=SC2086
    quick_part $others -- "$@"
}

# quick_part MODULE... -- ARGUMENT...: the tests of these modules, each with an equal share of the time that is left.
quick_part() {
    parts=
    while [ "$1" != -- ]; do
        parts="$parts $1"
        shift
    done
    shift
    [ -n "$parts" ] || return 0
    now=$(date +%s)
    if [ $((quick_end - now)) -lt 10 ]; then
        for m in $parts; do
            (cd "$home/$m/src/test/java" && find . -name '*Test.java' ! -name '*SystemTest.java') \
                | sed 's|^\./||; s|\.java$||; s|/|.|g' >>"$state/quick.left"
        done
        return 0
    fi
    {
        sed -n 's|.*/\([A-Za-z0-9]*\)\.java$|\1|p' "$state/changed" | sed 's/Test$//; s/$/Test/; s/^/first /' | sort -u
        [ ! -r "$state/test-times" ] || sed 's/^/took /' "$state/test-times"
    } >"$state/quick"
    patterns='!*SystemTest'
    count=$(echo "$parts" | wc -w)
    number=0
    for m in $parts; do
        number=$((number + 1))
        case $m in
            cluster-core) package=core ;;
            data-actors/text) package=text ;;
            *) package=${m%-actors} ;;
        esac
        echo "until $package $((now + (quick_end - now) * number / count))" >>"$state/quick"
        patterns="org/steelworks/$package/**/*Test,$patterns"
    done
    maven_tests -pl "$(echo $parts | tr ' ' ,)" -am "-Dtest=$patterns" -Dsurefire.failIfNoSpecifiedTests=false \
        "-Dsteel.quick=$state/quick" -Djunit.jupiter.extensions.autodetection.enabled=true \
        -Djunit.jupiter.testclass.order.default=org.steelworks.core.testkit.QuickRun "$@" test
}

say_left_out() {
    left=$(sort -u "$state/quick.left" 2>/dev/null | tee "$state/left-out" | wc -l)
    [ "$left" -eq 0 ] || printf 'steel test: %s test classes were left out, whole or in part, for lack of time: %s\n' "$left" "$state/left-out"
    printf 'steel test: left out as ever with --quick: tests that start processes (*SystemTest)\n'
}

# Keeps what each test class took, for the next --quick, and whether any ran.
remember_times() {
    find "$home" -path '*/target/surefire-reports/TEST-*.xml' -newer "$state/test.begun" 2>/dev/null \
        | while read -r report; do
            sed -n 's/^<testsuite .* name="\([^"]*\)" time="\([0-9.]*\)" tests="\([0-9]*\)" .* skipped="\([0-9]*\)".*/\1 \2 \3 \4/p' "$report"
        done >"$state/test.reports"
    awk '$3 > $4 { print "Ran " $1 }' "$state/test.reports" >"$state/test.ran"
    { awk '$4 == 0 { print $1, $2 }' "$state/test.reports"; cat "$state/test-times" 2>/dev/null; } \
        | awk '!seen[$1]++' >"$state/test-times.tmp" && mv "$state/test-times.tmp" "$state/test-times"
}

# Adds up the closing line of every module, and names the first tests that failed, with the start of what they said.
summary() {
    sed 's/\x1b\[[0-9;]*m//g' "$1" | awk -v result="$2" -v seconds="$3" '
        /Building Steelworks/ { module = $4 }
        /^\[(INFO|ERROR|WARNING)\]/ { lines = 0 }
        lines > 0 && NF { lines--; print "    " substr($0, 1, 240) }
        /<<< (FAILURE|ERROR)!$/ && ++named <= 10 { sub(/^\[ERROR\] /, ""); sub(/ -- Time.*/, ""); print "steel test: failed: " $0; lines = 6 }
        /Tests run: [0-9]+, Failures: [0-9]+, Errors: [0-9]+, Skipped: [0-9]+$/ {
            gsub(",", "")
            for (i = 1; i < NF; i++) {
                if ($i == "run:") run = $(i + 1)
                if ($i == "Failures:") failed = $(i + 1)
                if ($i == "Errors:") broken = $(i + 1)
                if ($i == "Skipped:") skipped = $(i + 1)
            }
            printf "steel test: %-14s %5d run, %d failed, %d skipped\n", module, run, failed + broken, skipped
            allRun += run; allFailed += failed + broken; allSkipped += skipped
        }
        END {
            printf "steel test: %s after %d min %02d s: %d run, %d failed, %d skipped\n",
                result == 0 && allFailed == 0 ? "passed" : "FAILED", seconds / 60, seconds % 60, allRun, allFailed, allSkipped
        }'
}
