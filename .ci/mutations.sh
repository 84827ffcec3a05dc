# shellcheck shell=sh disable=SC2034,SC2154
# steel test --mutations: turns .ci/mutation-subjects or a package into calls of PIT, and reads its reports. Paths
# are relative to the checkout. Read by tests.sh, whose functions and variables it uses.

# mutation_rows [NAME]: prints "NAME FLOOR GLOB..." for one subject or package, or for each subject.
mutation_rows() {
    sed 's/#.*//' .ci/mutation-subjects | awk -v wanted="${1#org.steelworks.}" '
        NF && (wanted == "" || $1 == wanted) {
            if (!($1 in row)) { order[++subjects] = $1; row[$1] = $1 " " $2 }
            for (i = 3; i <= NF; i++) row[$1] = row[$1] " " $i
        }
        END {
            for (i = 1; i <= subjects; i++) print row[order[i]]
            if (!subjects) print wanted, 0, wanted ".*", wanted ".*Test"
        }'
}

# Reads a row, and prints the modules that have sources in its packages, separated by commas.
mutated_modules() {
    packages=$(tr ' ' '\n' | sed -n '3,$s/\.[^.]*$//p' | tr . /)
    for module in $(build_modules); do
        for package in $packages; do
            [ ! -d "$module/src/main/java/org/steelworks/$package" ] || echo "$module"
        done
    done | uniq | paste -sd, -
}

# Reads a row, and prints the properties that name its classes and its tests.
mutation_targets() {
    awk '{
        for (i = 3; i <= NF; i++) {
            name = ",org.steelworks." $i
            if ($i ~ /Test$/) tests = tests name
            else classes = classes name ($i ~ /\*$/ ? "" : name "$*")
        }
        print "-DtargetClasses=" substr(classes, 2), "-DtargetTests=" substr(tests, 2)
    }'
}

# mutation_score NAME FLOOR: reads PIT's CSV report, and prints the score. Fails below the floor, or without a mutant.
mutation_score() {
    awk -F, -v name="$1" -v floor="$2" '
        $6 == "KILLED" || $6 == "TIMED_OUT" || $6 == "MEMORY_ERROR" { killed++ }
        END {
            if (!NR) { printf "steel test: failed: %s has no mutants\n", name; exit 1 }
            printf "steel test: %s: %d of %d mutants killed (%.1f %%)\n", name, killed, NR, 100 * killed / NR
            if (100 * killed < floor * NR) {
                printf "steel test: failed: %s needs %d %%. Add tests for the survivors in its report\n", name, floor
                exit 1
            }
        }'
}

check_mutated() {
    case $mutated in
        *[!A-Za-z0-9._]* | .* | *. | *..*) ;;
        *) [ -z "$(cd "$home" && mutation_rows "$mutated" | head -1 | mutated_modules)" ] || return 0 ;;
    esac
    fail "--mutations $mutated: there is no such package or subject. Give a package such as core.schedule, or one of: $(
        cd "$home" && mutation_rows "" | cut -d' ' -f1 | paste -sd' ')" 4
}

# Runs PIT for each subject, or for the package. Each module keeps its report in target/pit-reports/NAME.
mutation_tests() {
    cd "$home" || exit 1
    mutation_rows "$mutated" >"$state/mutation-rows"
    : >"$state/mutation-scores"
    while read -r name floor globs; do
        row="$name $floor $globs"
        in_modules=$(echo "$row" | mutated_modules)
        reports=$(echo "$in_modules" | tr , '\n' | sed "s|\$|/target/pit-reports/$name|")
        echo "$reports" | xargs rm -rf
        targets=$(echo "$row" | mutation_targets)
        maven_tests -pl "$in_modules" -am "-Dsteel.mutations=$name" "${targets% *}" "${targets#* }" "$@" \
            test-compile pitest:mutationCoverage </dev/null
        [ "$ended" -eq 0 ] || break
        for report in $reports; do
            [ ! -r "$report/mutations.csv" ] || cat "$report/mutations.csv"
        done | mutation_score "$name" "$floor" >>"$state/mutation-scores" || result=1
        for report in $reports; do
            [ ! -r "$report/index.html" ] || echo "steel test:   the survivors are in $report/index.html"
        done >>"$state/mutation-scores"
    done <"$state/mutation-rows"
    cat "$state/mutation-scores"
    [ "$ended" -eq 0 ] || echo "steel test: failed: PIT did not finish $name; the output above, and $log, say why"
}
