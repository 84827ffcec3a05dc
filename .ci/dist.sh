# shellcheck shell=sh
# steel dist: one archive that runs on Java 17 or newer, without Maven and without the checkout. Read by the launcher, whose
# functions and variables it uses.

make_dist() {
    out=$home/target
    usage='usage: steel dist [--out DIR]
Makes steelworks-VERSION-linux-x86_64.tar.gz with its sha256 in DIR (default: target of the checkout).'
    while [ $# -gt 0 ]; do
        case $1 in
            --out)
                [ $# -ge 2 ] || fail "--out needs a folder" 2
                out=$2
                shift 2
                ;;
            --out=*)
                out=${1#--out=}
                shift
                ;;
            -h | --help)
                printf '%s\n' "$usage"
                exit 0
                ;;
            *) fail "steel dist: unknown option $1
$usage" 2 ;;
        esac
    done
    mkdir -p "$out" || fail "cannot write to $out"
    out=$(cd "$out" && pwd -P)
    version=$(sed -n 's|^  <version>\(.*\)</version>$|\1|p' "$home/pom.xml" | head -1)
    name=steelworks-$version-linux-x86_64
    work=$(mktemp -d "$out/dist.XXXXXX") || fail "cannot write to $out"
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' INT TERM
    top=$work/$name
    mkdir -p "$top/lib/tokenizer" "$top/share/man/man1" "$top/share/completion" || fail "cannot write to $work"
    copy_jars
    cp "$home/steel" "$home/README.md" "$home/README.zh.md" "$home/LICENSE" "$home/NOTICE" "$top/" \
        && cp -R "$home/docs" "$top/" \
        && cp -R "$home/ops/kit" "$top/share/" \
        && cp "$home/data-actors/src/main/resources/quickstart/tokenizer/"* "$top/lib/tokenizer/" \
        || fail "copying the files failed"
    "$home/steel" generate-man "$top/share/man/man1" || fail "the manual pages could not be written"
    "$home/steel" generate-completion >"$top/share/completion/steel.bash" || fail "the completion could not be written"
    # the same content gives the same archive, whoever makes it and when
    tar --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 --mode=u+rwX,go+rX,go-w -C "$work" -cf - "$name" \
        | gzip -n >"$work/archive" || fail "packing failed: is the disk full?"
    mv "$work/archive" "$out/$name.tar.gz" || fail "cannot write to $out"
    (cd "$out" && sha256sum "$name.tar.gz" >"$name.tar.gz.sha256")
    printf '%s  %s\n' "$(du -h "$out/$name.tar.gz" | cut -f1)" "$out/$name.tar.gz"
    exit 0
}

# All jars of the class path, in its order.
copy_jars() {
    listed=
    rest=$class_path:
    while [ -n "$rest" ]; do
        jar=${rest%%:*}
        cp -L "$jar" "$top/lib/" || fail "cannot copy $jar"
        listed=${listed:+$listed:}@/${jar##*/}
        rest=${rest#*:}
    done
    printf '%s' "$listed" >"$top/lib/classpath"
}
