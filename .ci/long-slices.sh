# shellcheck shell=sh
# steel test --long: turns the table in .ci/long-tests into Maven calls. Read by tests.sh and .ci/run.

# slice_rows TABLE [SLICE]: prints the rows of one slice, or of all, without comments.
slice_rows() {
    sed 's/#.*//' "$1" | awk -v slice="${2:-}" 'NF && (slice == "" || $1 == slice)'
}

# slice_count TABLE
slice_count() {
    slice_rows "$1" | awk '$1 > count { count = $1 } END { print count }'
}

# slice_of_commit CHECKOUT: consecutive commits get consecutive slices.
slice_of_commit() {
    commits=$(git -C "$1" rev-list --count HEAD 2>/dev/null) || commits=0
    echo $((commits % $(slice_count "$1/.ci/long-tests") + 1))
}

# seed_of_commit CHECKOUT: the first seven digits of the commit's hash as a number, or 0 without Git.
seed_of_commit() {
    commit=$(git -C "$1" rev-parse HEAD 2>/dev/null) || commit=0
    echo $((0x$(printf '%.7s' "$commit")))
}

# Reads rows, and prints the arguments of one Maven call for each slice and set of properties.
maven_calls() {
    awk '{
        options = NF == 4 ? " -Dsurefire.groups=long" : ""
        for (i = 5; i <= NF; i++) options = options " -D" $i
        key = $1 options
        if (!(key in classes)) order[++calls] = key
        optionsOf[key] = options
        classes[key] = classes[key] "," $4
        if (!seen[key, $3]++) modules[key] = modules[key] "," $3
    }
    END {
        for (i = 1; i <= calls; i++) {
            key = order[i]
            print "-pl " substr(modules[key], 2) " -Dtest=" substr(classes[key], 2) optionsOf[key]
        }
    }'
}

# rows_use CHECKOUT FIXTURE: reads rows, and succeeds if the source of one of their classes names the fixture.
rows_use() {
    while read -r _ _ module class _; do
        grep -rqw --include="$class.java" "$2" "$1/$module/src/test/java" && return
    done
    return 1
}
