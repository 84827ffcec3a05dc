# shellcheck shell=sh
# steel test: finds what this user or machine lacks, and lists the tests that are left out for that reason. A test declares
# a need with a tag such as needs-root. Read by tests.sh.

all_needs() {
    echo needs-root,needs-chromium,needs-postgresql,needs-ssh,needs-openssl,needs-bubblewrap,needs-compiler,needs-strace,needs-python
}

# Whether /dev/shm has 1 GiB free, which is enough for the nodes of two tests.
has_shared_memory() {
    [ -w /dev/shm ] && [ "$(df -Pk /dev/shm | awk 'NR == 2 { print $4 }')" -ge 1048576 ]
}

# Root in an ordinary container may not do this. The namespaces end with the command.
create_namespaces() {
    unshare --net --mount sh -c 'mount -t tmpfs probe /dev/shm && ip link add name probe0 type veth peer name probe1'
}

has_postgresql() {
    for server in "$(command -v initdb)" /usr/lib/postgresql/*/bin/initdb /usr/pgsql-*/bin/initdb; do
        [ -x "$server" ] && return
    done
    return 1
}

has_venv() {
    python3 -c 'import ensurepip, venv' 2>/dev/null
}

# Prints a line "TAG REASON" for each need that this user cannot meet.
unmet_needs() {
    if [ "$(id -u)" -ne 0 ]; then
        echo "needs-root only root can create network namespaces, mount folders and switch users"
    elif ! refusal=$(create_namespaces 2>&1); then
        printf 'needs-root this system forbids namespaces or mounts (%s)\n' "$(printf '%s' "$refusal" | head -1)"
    fi
    [ -x /usr/bin/chromium ] || echo "needs-chromium /usr/bin/chromium is missing (apt-get install chromium)"
    has_postgresql || echo "needs-postgresql PostgreSQL's server is missing (apt-get install postgresql)"
    command -v ssh >/dev/null || echo "needs-ssh ssh is missing (apt-get install openssh-client)"
    command -v openssl >/dev/null || echo "needs-openssl openssl is missing (apt-get install openssl)"
    command -v g++ >/dev/null || echo "needs-compiler g++ is missing (apt-get install g++)"
    command -v python3 >/dev/null || echo "needs-python python3 is missing (apt-get install python3)"
    if ! command -v strace >/dev/null; then
        echo "needs-strace strace is missing (apt-get install strace)"
    elif ! refusal=$(strace -f --seccomp-bpf -z -e trace=fsync -o /dev/null true 2>&1); then
        printf 'needs-strace this user cannot trace a process (%s)\n' "$(printf '%s' "$refusal" | head -1)"
    fi
    if ! command -v bwrap >/dev/null || [ ! -x /usr/bin/python3 ]; then
        echo "needs-bubblewrap bubblewrap or Python is missing (apt-get install bubblewrap python3)"
    elif ! refusal=$(bwrap --unshare-all --unshare-user --ro-bind / / --size 4096 --tmpfs /tmp true 2>&1); then
        printf 'needs-bubblewrap this user cannot create a sandbox (%s)\n' "$(printf '%s' "$refusal" | head -1)"
    fi
}

# tagged_tests TAG: prints "TIER FILE [METHOD]" for each class or method below the current folder that has the tag.
tagged_tests() {
    # shellcheck disable=SC2016
    grep -rlsF --include='*Test.java' "@Tag(\"$1\")" -- */src/test/java */*/src/test/java | LC_ALL=C sort | xargs -r awk -v wanted="$1" '
        FNR == 1 { tier = classTier = "default" }
        /^ *@Tag\(/ {
            split($0, quoted, "\"")
            if (quoted[2] == wanted) marked = 1
            if (quoted[2] ~ /^(long|real|cuda)$/) tier = quoted[2]
        }
        /^([a-z]+ )*class / { classTier = tier; if (marked) print tier, FILENAME; marked = 0 }
        $1 == "void" { if (marked) print tier, FILENAME, substr($2, 1, index($2, "(") - 1); marked = 0; tier = classTier }'
}

# is_selected SELECTION TIER FILE METHOD: whether Maven would run a test. SELECTION is the value of -Dtest, or empty.
# shellcheck disable=SC2254
is_selected() (
    if [ -z "$1" ]; then
        [ "$2" = default ]
        return
    fi
    set -f
    IFS=', '
    included=unstated
    # A list of methods, as in Class#a+b, counts as the whole class.
    for pattern in $(printf '%s' "$1" | sed 's/\.java//g; s/#[^,]*+[^,]*//g; s|\.|/|g'); do
        case $pattern in '!'*) ;; *) [ "$included" = yes ] || included=no ;; esac
        class=${pattern%%#*}
        case $3 in */${class#!}.java) ;; *) continue ;; esac
        case $pattern/$4 in
            '!'*'#'*/) continue ;;
            *'#'*/?*) case $4 in ${pattern#*#}) ;; *) continue ;; esac ;;
        esac
        case $pattern in '!'*) return 1 ;; *) included=yes ;; esac
    done
    [ "$included" != no ]
)

# list_left_out SELECTION: reads the lines of unmet_needs, and prints each reason with the selected tests that it affects.
list_left_out() {
    while read -r tag reason; do
        names=$(tagged_tests "$tag" | while read -r tier file method; do
            if is_selected "$1" "$tier" "$file" "$method"; then
                printf '    %s\n' "$(basename "$file" .java)${method:+#$method}"
            fi
        done)
        [ -z "$names" ] || printf 'steel test: left out, because %s:\n%s\n' "$reason" "$names"
    done
}
