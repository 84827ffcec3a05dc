# shellcheck shell=sh disable=SC2154
# steel test --gpu on a machine with a card. Read by the launcher, whose functions and variables it uses.

has_card() {
    [ -n "${CUDA_VISIBLE_DEVICES-all}" ] && nvidia-smi -L 2>/dev/null | grep -q '^GPU '
}

# Becomes the JVM that runs the tests. A copy from bench/gpu_pack.py has them compiled already.
card_tests() {
    case $#/${1:-} in
        0/ | 1/-Dtest=?*) selection=${1:-} ;;
        *) fail "on a card, --gpu takes only -Dtest=PATTERN, a regular expression for Class#method" 2 ;;
    esac
    if "$installed"; then
        tests=$(cd "$home" && while IFS= read -r entry; do printf '%s/%s:' "$home" "$entry"; done <lib/test-classpath)
        tests=${tests%:}
    else
        tests=$("$home/.ci/test-class-path") || fail "the tests could not be compiled"
    fi
    export_environment
    [ -r "$STEEL_CUDA_DIR/pytorch.properties" ] || "$home/steel" gpu install || exit
    # A process can load only one libtorch, and the tests compare both devices.
    export STEEL_CPU_LIBTORCH=installed HF_HUB_OFFLINE=1 JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1
    # shellcheck disable=SC2086
    exec "$jdk/bin/java" $opens -XX:+UseSerialGC -Xmx2g -XX:MaxDirectMemorySize=4g -Djava.net.preferIPv4Stack=true \
        -Djunit.jupiter.tempdir.cleanup.mode.default=on_success "-Dsteel.home=$home" -cp "$tests" \
        org.steelworks.ops.cli.cuda.CardTests "$state/card-tests" "${selection#-Dtest=}"
}
