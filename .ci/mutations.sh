# shellcheck shell=sh
# steel test --mutations: turns .ci/mutation-subjects or a package into calls of PIT, and reads its reports. The
# functions run in the checkout. Read by tests.sh.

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
