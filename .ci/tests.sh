# shellcheck shell=sh
# steel test: what it installs, which tests it runs, and what it says of them. Read by the launcher, whose functions
# and variables it uses.

# shellcheck source=.ci/test-needs.sh
. "$home/.ci/test-needs.sh"
# shellcheck source=.ci/long-slices.sh
. "$home/.ci/long-slices.sh"
# shellcheck source=.ci/affected-tests.sh
. "$home/.ci/affected-tests.sh"
# shellcheck source=.ci/mutations.sh
. "$home/.ci/mutations.sh"
# shellcheck source=.ci/card-tests.sh
. "$home/.ci/card-tests.sh"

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

# Programs that a model wrote run in a bubblewrap sandbox, with the system's Python.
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
    has_postgresql && return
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

# .ci/lint and .ci/cuda install into virtual environments.
ensure_venv() {
    has_venv && return
    install_package python3-venv "the tests need Python's venv" \
        || fail "installing python3-venv failed, see $state/python3-venv.log; $advice"
}

# Root installs what the tests of this mode need, so that none is left out.
install_test_packages() {
    case $mode in default | real | quick | cuda | mutations) return ;; esac
    ensure_chromium
    ensure_postgresql
    ensure_bubblewrap
    ensure_ssh
    ensure_program openssl openssl certificates
    ensure_program strace strace "the order of writes"
    ensure_program ip iproute2 "network namespaces"
    [ "$mode" != all ] || ensure_venv
    if [ "$mode" = long ]; then
        ensure_program nft nftables "address translation"
        ensure_program g++ g++ "faulty devices"
        ! long_rows | rows_use "$home" SlurmCluster || ensure_program sbatch slurm-wlm "the sbatch script"
        if long_rows | rows_use "$home" ControlPlane; then
            ensure_program tini tini "the Helm chart"
            ensure_program curl curl "the Helm chart"
        fi
    fi
}

run_tests() {
    goldens=
    runner=env
    mode=default
    since=
    slice=
    mutated=
    skipped=
    usage='usage: steel test [--quick] [arguments for Maven]
       steel test --all [--goldens DIR] [arguments for Maven]
       steel test [--quick | --all] --since REV [arguments for Maven]
       steel test --mutations [PACKAGE] [arguments for Maven]
       steel test --long [--slice K] [arguments for Maven]
       steel test --real [arguments for Maven]
       steel test --gpu [-Dtest=PATTERN]
       steel test --cuda [arguments for Maven]
       steel test --fault N [arguments for Maven]
Runs the tests in .ci/quick-tests: every module, both simulations, a run with a killed worker, and the server.
They need only a JDK and Maven.
--quick  also checks the Java format.
--all    runs all tests in their short form, and beside them the Java format check, .ci/lint and Error Prone.
         As root, it installs missing packages. It lists the tests that this user or machine cannot run, and why.
         --goldens adds the tests that compare with the reference files in DIR. --goldens and -Dtest imply --all.
--since  runs those tests of --all that the changes since REV can affect, and says what it left out. Uncommitted
         changes count. It skips the format check, Error Prone and lint. With --quick or --all, it narrows that tier.
--mutations  lets PIT plant small bugs, and reports those that no unit test finds. PACKAGE is a package such as
         core.schedule, or a subject in .ci/mutation-subjects. Without it, all subjects are tested.
--long   runs the long forms of the tests in .ci/long-tests, which takes hours. --slice K runs one part of them.
         The seed comes from the commit, unless -Dsteel.seed=N is given.
--real   downloads SmolLM2-135M-Instruct (270 MB) and tests generation, SFT, DPO, GRPO, eval and export with it.
         Takes less than 20 minutes on 2 cores.
--gpu    tests the GPU code on this machine'"'"'s card, with the PyTorch of steel gpu install. Without a card, it is --cuda.
--cuda   installs PyTorch for CUDA (5 GB, once), and tests training, eval and serve on a stand-in for a GPU. It checks
         values, calls and memory, but not speed. STEEL_CUDA_VENV may name a virtual environment that has PyTorch.
--fault  runs the tests of fault N in docs/internals/fault-tests.md.'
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
            --all)
                mode=all
                shift
                ;;
            --slice)
                [ $# -ge 2 ] || fail "--slice needs a number" 2
                slice=${2:-0}
                shift 2
                ;;
            --slice=*)
                slice=${1#--slice=}
                : "${slice:=0}"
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
            --gpu)
                mode=cuda
                ! has_card || mode=gpu
                shift
                ;;
            --cuda)
                mode=cuda
                shift
                ;;
            --fault)
                [ $# -ge 2 ] || fail "--fault needs a number of docs/internals/fault-tests.md" 2
                mode=fault fault=$2
                shift 2
                ;;
            --fault=*)
                mode=fault fault=${1#--fault=}
                shift
                ;;
            --mutations)
                mode=mutations
                shift
                case ${1:--} in -*) ;; *) mutated=$1 && shift ;; esac
                ;;
            --mutations=*)
                mode=mutations mutated=${1#--mutations=}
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
    case $mode in
        default | quick | all) ;;
        *)
            # Existing scripts give HEAD with every tier.
            [ "${since:-HEAD}" = HEAD ] || fail "--since cannot be combined with --$mode" 2
            since=
            ;;
    esac
    if [ -n "$slice" ]; then
        [ "$mode" = long ] || fail "--slice requires --long" 2
        [ -n "$(long_rows)" ] || fail "--slice $slice: give a number from 1 to $(slice_count "$home/.ci/long-tests")" 2
    fi
    case "$mode $*" in
        long*" -Dtest="*)
            fail "-Dtest cannot be combined with --long, which takes its classes from .ci/long-tests.
Give --slice K, or give -Dtest without --long: it includes the class's long tests." 2
            ;;
    esac
    if [ "$mode" = default ]; then
        [ -z "$goldens" ] || mode=all
        case " $*" in *" -Dtest="*) mode=all ;; esac
    fi
    [ "$mode" != mutations ] || check_mutated
    if [ -n "$since" ]; then
        case " $*" in *" -Dtest="*) fail "-Dtest cannot be combined with --since: both choose the tests" 2 ;; esac
        select_affected_tests
        [ "$mode" != default ] || mode=since
    fi
    if [ -n "$goldens" ]; then
        [ "$mode" = all ] || fail "--goldens cannot be combined with --$mode" 2
        [ -d "$goldens" ] || fail "--goldens $goldens: there is no such folder" 4
        goldens=$(cd "$goldens" && pwd -P)
        set -- "-Dsteel.goldens=$goldens" -Dsurefire.excludedGroups=long,real,cuda "$@"
    fi
    if [ -n "$since" ] && [ "$mode" != quick ]; then
        # -Dtest alone would add the long tests. The value that --goldens has set comes later, and wins.
        set -- "-Dtest=*Test$skipped" -Dsurefire.failIfNoSpecifiedTests=false \
            -Dsurefire.excludedGroups=goldens,long,real,cuda "$@"
    fi
    [ "$mode" != gpu ] || card_tests "$@"
    [ ! -r "$home/lib/classpath" ] || fail "nvidia-smi lists no GPU, and the stand-in for one needs a source checkout" 2
    need_maven
    [ "$(id -u)" -ne 0 ] || install_test_packages
    case $mode in default | quick | mutations) unmet= ;; *) unmet=$(unmet_needs) ;; esac
    [ -z "$unmet" ] || set -- "-Dsteel.test.unmet=$(printf '%s\n' "$unmet" | cut -d' ' -f1 | paste -sd,)" "$@"
    if [ "$mode" = cuda ]; then
        ensure_venv
        ensure_program g++ g++ "the stand-in for a GPU"
        ensure_program git git "the notebook"
        ensure_program pgrep procps "the notebook"
        "$home/.ci/jupyter" || fail "Jupyter could not be installed"
    fi
    if [ "$mode" = long ] && long_rows | rows_use "$home" S3Server; then
        "$home/.ci/s3-tools" >/dev/null || fail "SeaweedFS could not be installed"
    fi
    if [ "$mode" = long ] && long_rows | rows_use "$home" LlamaServer; then
        "$home/.ci/llama-cpp" >/dev/null || fail "llama.cpp could not be installed"
    fi
    if [ "$mode" = long ] && long_rows | rows_use "$home" ControlPlane; then
        "$home/.ci/kubernetes-tools" >/dev/null || fail "Helm and Kubernetes could not be installed"
    fi
    if [ "$mode" = long ] && long_rows | rows_use "$home" MlflowServer; then
        ensure_venv
        "$home/.ci/mlflow-server" || fail "MLflow could not be installed"
    fi
    if [ "$mode" = long ] && long_rows | rows_use "$home" openai-clients; then
        ensure_venv
        "$home/.ci/openai-clients" || fail "OpenAI's clients could not be installed"
    fi
    if [ "$mode" = long ] && long_rows | rows_use "$home" OpenEnvProcess; then
        ensure_venv
        "$home/.ci/openenv" || fail "OpenEnv could not be installed"
    fi
    # C2 pays off only in the calls of Maven that compile.
    given_options=${MAVEN_OPTS:-}
    export MAVEN_OPTS="-XX:TieredStopAtLevel=1 $given_options"
    mkdir -p "$state"
    log=$state/test.log
    : >"$log"
    result=0
    started=$(date +%s)
    case $mode in
        all) compile_tests "$@" && tests_and_checks "$@" ;;
        default) compile_tests "$@" && quick_tests "$@" ;;
        quick) check_format "$@" && compile_tests "$@" && quick_tests "$@" ;;
        since) compile_tests "$@" && maven_tests -Dsteel.test.forks=2 "$@" test ;;
        mutations)
            mutation_tests "$@"
            exit "$result"
            ;;
        real) maven_tests -pl ops -am '-Dtest=RealModel*Test' -Dsurefire.failIfNoSpecifiedTests=false \
            -Dsurefire.excludedGroups=goldens -Dsteel.test.offline=0 -Dsteel.test.tier=4 -Dsteel.test.child-tier=4 \
            "$@" test ;;
        cuda)
            runner=$home/.ci/cuda
            maven_tests -pl ops -am '-Dtest=Cuda*SystemTest' -Dsurefire.failIfNoSpecifiedTests=false \
                -Dsurefire.excludedGroups=goldens "$@" test
            ;;
        long) long_tests "$@" ;;
        fault) fault_tests "$@" ;;
    esac
    [ -z "$unmet" ] || printf '%s\n' "$unmet" | (cd "$home" && list_left_out "$selection")
    case $mode in default | quick) ;; *) slowest_classes "$log" ;; esac
    [ -z "$since" ] || report_selection
    summary "$log" "$result" "$(($(date +%s) - started))"
    case $mode in
        default | quick) name_larger_tiers ;;
        long) echo "steel test: to repeat this run: ./steel test --long ${slice:+--slice $slice }-Dsteel.seed=$seed" ;;
    esac
    exit "$result"
}

check_format() {
    printf 'steel test: checking the Java format\n'
    maven_tests -q -T 1C "$@" spotless:check
    [ "$result" -eq 0 ]
}

# The simulations only compute, and no clock limits them. They can therefore wait until other tests leave a core idle.
simulations='org/steelworks/core/**/*SimulationTest.java'

# Many tests wait more than they compute, so the checks and the simulations run beside them. Ctrl-C ends both sides of a
# pipeline, but it would not end a background job.
tests_and_checks() {
    echo "steel test: the format check, lint and Error Prone run beside the tests (log: $state/checks.log)"
    case " $* " in
        *" -Dtest="* | *" -pl "* | *" --projects "*) deferred= ;;
        *)
            deferred=$simulations
            echo "steel test: the simulations follow those checks (log: $state/simulations.log)"
            ;;
    esac
    echo 1 >"$state/checks.status"
    : >"$state/simulations.log"
    {
        status=0
        if ! static_checks "$@" >"$state/checks.log" 2>&1; then
            status=1
            echo "steel test: a check failed, see $state/checks.log. The tests continue." >&2
        fi
        if [ -n "$deferred" ] && ! deferred_simulations "$@" >/dev/null; then
            status=1
            echo "steel test: a simulation failed, see $state/simulations.log. The tests continue." >&2
        fi
        echo "$status" >"$state/checks.status"
    } | {
        # The property replaces Surefire's default, which excludes nested classes.
        [ -z "$deferred" ] || set -- "-Dsurefire.excludes=$deferred,**/*\$*" -Dsteel.test.whole "$@"
        maven_tests -Dsteel.test.forks=2 "$@" test </dev/null
        exit "$result"
    } || result=$?
    tee -a "$log" <"$state/simulations.log"
    cat "$state/checks.log"
    [ "$(cat "$state/checks.status")" -eq 0 ] || result=1
}

# Writes no class and no temporary file that the other tests use. Maven finds the modules only after the phase compile.
deferred_simulations() (
    log=$state/simulations.log runner=at_lowest_priority
    maven_tests -pl cluster-core -am "-Dsurefire.includes=$simulations" -DtempDir=surefire-simulations \
        -Dsteel.test.tier=4 -Dsteel.schedules.percent=50 -Dmaven.main.skip -Dmaven.resources.skip \
        "$@" compile surefire:test
    exit "$result"
)

at_lowest_priority() {
    nice -n 19 "$@"
}

# Stops at the first check that fails. The three skip properties protect the classes that the tests are using.
static_checks() {
    maven_check "the Java format check" "$MAVEN_OPTS" "$@" spotless:check && run_lint || return 1
    # One step of the module ops checks all modules, so a selection of modules may not include it.
    case " $* " in *" -pl "* | *" --projects "*)
        echo "steel test: left out, because only some modules are selected: Error Prone"
        return
        ;;
    esac
    maven_check "Error Prone" "${given_options:--XX:+UseSerialGC -Xms2g}" \
        -Dsteel.checks -Dmaven.main.skip -Dmaven.test.skip -Dmaven.resources.skip "$@" test-compile
}

# maven_check NAME JVM_OPTIONS ARGUMENT...: runs Maven at the lowest priority.
maven_check() {
    name=$1 options=$2
    shift 2
    if (cd "$home" && MAVEN_OPTS=$options nice -n 19 mvn -B -ntp -q "$@"); then
        echo "steel test: $name passed"
    else
        echo "steel test: failed: $name"
        return 1
    fi
}

# Most modules wait for the previous one, so a second core is free for C2 and the garbage collector.
compile_tests() {
    usual_options=$MAVEN_OPTS
    MAVEN_OPTS=${given_options:--XX:+UseParallelGC}
    maven_tests -T 1C "$@" test-compile
    MAVEN_OPTS=$usual_options
    [ "$result" -eq 0 ]
}

run_lint() {
    if [ "$(id -u)" -eq 0 ] || has_venv; then
        nice -n 19 "$home/.ci/lint"
    else
        echo "steel test: left out, because Python's venv is missing (apt-get install python3-venv): .ci/lint"
    fi
}

quick_tests() {
    tests=$(sed 's/#.*//' "$home/.ci/quick-tests" | awk NF | paste -sd,)$skipped
    # A container's /dev/shm has 64 MB by default, which is too small for a node. A disk is fast enough for tiny runs.
    if ! has_shared_memory; then
        printf 'steel test: /dev/shm is small or read-only, so the tests keep their message buffers in %s\n' "$state/shm"
        mkdir -p "$state/shm"
        set -- "-Dsteel.aeron.folder=$state/shm" "$@"
    fi
    maven_tests "-Dtest=$tests" -Dsurefire.failIfNoSpecifiedTests=false -Dsurefire.excludedGroups=goldens,long,real,cuda \
        "-Dsteel.test.unmet=$(all_needs)" -Dsteel.test.forks=2 -Dsteel.test.quick=true -Dsteel.schedules.percent=25 "$@" test
}

name_larger_tiers() {
    cat <<END
steel test: the larger tiers are:
  ./steel test --since main   the tests that your changes can affect
  ./steel test --all          lint and all tests in their short form
  ./steel test --long         the long forms, which take hours; --slice K runs one of $(slice_count "$home/.ci/long-tests") parts
  ./steel test --real         a real pretrained model
  ./steel test --gpu          the CUDA code, on a card or else on a stand-in for one
END
}

# maven_tests ARGUMENT...: runs Maven, adds to the log and sets result where it fails. A failed test does not keep the tests
# of later modules from running. Sets selection to the value of -Dtest.
maven_tests() {
    selection=
    for argument in "$@"; do
        case $argument in -Dtest=*) selection=${argument#-Dtest=} ;; esac
    done
    { (cd "$home" && "$runner" mvn -B -ntp -Dmaven.test.failure.ignore=true "$@" 2>&1); echo $? >"$log.status"; } | tee -a "$log"
    ended=$(cat "$log.status")
    [ "$ended" -eq 0 ] || result=$ended
    # Surefire announces failed assertions, but only counts the tests that ended with an exception or a timeout.
    grep -qE 'Tests run: .*(Failures|Errors): [1-9]|in the fork' "$log" && [ "$result" -eq 0 ] && result=1
    return 0
}

long_rows() {
    slice_rows "$home/.ci/long-tests" "$slice"
}

long_tests() {
    seed=$(seed_of_commit "$home")
    for argument in "$@"; do
        case $argument in -Dsteel.seed=*) seed=${argument#*=} ;; esac
    done
    echo "steel test: long tests${slice:+, slice $slice}, seed $seed"
    compile_tests "$@" || return
    long_rows | maven_calls >"$state/long-calls"
    while read -r call; do
        echo "steel test: $call"
        # shellcheck disable=SC2086
        maven_tests -am -Dsurefire.failIfNoSpecifiedTests=false -Dsteel.test.tier=4 "-Dsteel.seed=$seed" $call "$@" test \
            </dev/null
    done <"$state/long-calls"
    selection=$(long_rows | awk '{ print $4 }' | paste -sd,)
    if [ "$result" -eq 0 ] && ! grep -q 'Tests run: [1-9]' "$log"; then
        echo "steel test: no long test ran${slice:+ in slice $slice}. Run it as root, on a system that allows namespaces."
        result=1
    fi
}

# Classes and methods whose @Faults has the number. Those of LabFaults are run by FailureMatrixSystemTest.
fault_tests() {
    case $fault in '' | *[!0-9]*) fail "--fault $fault: give a number of docs/internals/fault-tests.md" 2 ;; esac
    # shellcheck disable=SC2016
    found=$(cd "$home" && grep -rl '^ *@Faults(' -- */src/test/java */*/src/test/java | xargs awk -v fault="$fault" '
        /^ *@Faults\(/ { marked = $0 ~ "[^0-9]" fault "[^0-9]" }
        marked && /(class|void) / {
            marked = 0
            test = path[split(FILENAME, path, "[/.]") - 1]
            if (test == "LabFaults") test = "FailureMatrixSystemTest"
            else if ($1 == "void") test = test "#" substr($2, 1, index($2, "(") - 1)
            print substr(FILENAME, 1, index(FILENAME, "/src/") - 1), test
        }')
    [ -n "$found" ] || fail "--fault $fault: docs/internals/fault-tests.md has no such fault" 4
    maven_tests -pl "$(printf '%s\n' "$found" | cut -d' ' -f1 | sort -u | paste -sd,)" -am \
        "-Dtest=$(printf '%s\n' "$found" | cut -d' ' -f2 | sort -u | paste -sd,)" -Dsurefire.failIfNoSpecifiedTests=false \
        "-Dsteel.faults=$fault" "$@" test
}

slowest_classes() {
    sed -n 's/\x1b\[[0-9;]*m//g; s/,//g; s/.*Tests run: .*Time elapsed: \([0-9.]*\) s.* -- in .*\.\(.*\)/\1 \2/p' "$1" \
        | LC_ALL=C sort -rn | awk 'NR == 1 { print "steel test: the slowest classes:" } NR <= 20 { printf "  %5d s  %s\n", $1, $2 }'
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
