#!/usr/bin/env python3
"""Packs this checkout for a GPU machine that has PyTorch and g++, but no Java, Maven or network.

    python3 bench/gpu_pack.py FOLDER

Copy the four archives in FOLDER to that machine, and run there:

    for archive in *.tar.xz; do tar xf "$archive"; done
    cd steelworks && . ./activate
    ./steel gpu install && ./steel test --gpu && python3 bench/gpu_speed.py --work /tmp/gpu-speed

The copy lacks the bundled libtorch, so CPU runs use that machine's PyTorch too. It also lacks the libraries for
cleaning text, documents, S3, TLS and PostgreSQL. The archives of Java and the libraries take minutes, so existing ones
are kept: delete them after a change of the JDK or of pom.xml.
"""

import argparse
import os
import re
import shutil
import subprocess
import tempfile
import zipfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HOME = Path(__file__).resolve().parents[1]

JAVA_MODULES = """java.base java.desktop java.instrument java.logging java.management java.naming java.net.http java.sql
jdk.charsets jdk.httpserver jdk.incubator.vector jdk.jfr jdk.management jdk.net jdk.security.auth jdk.unsupported
jdk.zipfs""".split()
# Of java.desktop, only the beans are used.
DESKTOP_LIBRARIES = "awt_xawt fontmanager freetype harfbuzz javajpeg jawt jsound lcms mlib_image splashscreen".split()

UNUSED_JARS = re.compile(
    "|".join(
        """apache-mime auth- aws- bc(prov|pkix|util|jmail) commons-collections commons-math conscrypt curvesapi fontbox
        http-auth httpc jaxb jffi jline jnr jts jwarc lmdb lucene parquet pdfbox pekko-cluster-sharding poi postgresql
        prometheus-metrics-exposition-formats pytorch-jni regions s3- scala-reflect sdk-core snappy sts-
        third-party-jack tika-parser xmlbeans xmpbox""".split()
    )
)
TEST_JARS = re.compile("apiguardian|assertj|awaitility|hamcrest|junit-(?!4)|opentest4j|pekko-.*testkit")
UNUSED_ENTRIES = re.compile(
    r"""(?ix)
    \.(dll|dylib|jnilib|SF|RSA|DSA)$                        # other systems, and signatures that no longer fit
    | (aarch64|arm|ppc|s390|mips|riscv|loongarch|sunos|solaris|bsd|aix|i386|x86/|darwin|osx|win|dragonfly)
      .*\.(so[.0-9]*|a)$
    | ^pytorch/.*\.so                                       # the bundled libtorch
    | icudata/(coll|curr|zone|unit|lang|region|rbnf|translit|brkitr/.*dict|[a-z]{2,3}(_\w+)?\.res)
    """
)

# The benchmarks and the tests find these by their paths in a checkout.
FILES = ["steel", "bench/gpu_speed.py", "bench/gpu_recovery.py", "bench/torch_baseline.py"]
FOLDERS = [".ci", "bench/gpu", "data-actors/src/main/resources/quickstart/tokenizer"]
TEST_FOLDERS = ["eval/src/test/resources/tiny-tokenizer"]
GOLDENS = "gpu-actors/src/test/resources/goldens"

ACTIVATE = """# Read this file with `.` in its folder.
export STEEL_JAVA_HOME="$PWD/java" STEEL_CPU_LIBTORCH=installed
[ -r java/lib/server/classes.jsa ] || java/bin/java -Xshare:dump >/dev/null 2>&1
"""


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def copy_jar(jar: Path, top: Path) -> None:
    """Stores the entries uncompressed, because xz packs many jars together far better than zip packs each."""
    with zipfile.ZipFile(jar) as source, zipfile.ZipFile(top / "lib" / jar.name, "w") as target:
        for name in source.namelist():
            if not UNUSED_ENTRIES.search(name):
                target.writestr(zipfile.ZipInfo(name), source.read(name))


def copy_folder(folder: str, top: Path) -> None:
    shutil.copytree(HOME / folder, top / folder, ignore=shutil.ignore_patterns("__pycache__"))


def built_jars() -> list[Path]:
    """The class path of the launcher's last build."""
    build = HOME / ".steel/builds" / (HOME / ".steel/build").read_text().split()[1]
    jars = [Path(entry.replace("@/", f"{build}/")) for entry in (build / "classpath").read_text().split(":")]
    return [jar for jar in jars if not UNUSED_JARS.match(jar.name)]


def is_ours(jar: Path) -> bool:
    return jar.is_relative_to(HOME / ".steel")


def java(top: Path) -> None:
    """The runtime keeps its C headers, which `steel gpu install` needs."""
    jlink = Path(os.environ["JAVA_HOME"], "bin/jlink") if "JAVA_HOME" in os.environ else "jlink"
    modules = f"--add-modules={','.join(JAVA_MODULES)}"
    output_of(jlink, modules, "--strip-java-debug-attributes", "--no-man-pages", f"--output={top / 'java'}")
    for name in DESKTOP_LIBRARIES:
        (top / f"java/lib/lib{name}.so").unlink(missing_ok=True)


def libraries(top: Path) -> None:
    for jar in built_jars():
        if not is_ours(jar):
            copy_jar(jar, top)


def project(top: Path) -> None:
    for jar in filter(is_ours, built_jars()):
        copy_jar(jar, top)
    (top / "lib/classpath").write_text(":".join(f"@/{jar.name}" for jar in built_jars()))
    (top / "lib/commit").write_text(re.findall("commit (.*)", output_of(HOME / "steel", "version"))[0] + "\n")
    for folder in FOLDERS:
        copy_folder(folder, top)
    for file in FILES:
        shutil.copy(HOME / file, top / file)
    (top / "lib/tokenizer").symlink_to(f"../{FOLDERS[-1]}")
    (top / "activate").write_text(ACTIVATE)


def tests(top: Path) -> None:
    entries = [Path(entry) for entry in output_of(HOME / ".ci/test-class-path").split(":")]
    classes = [str(entry.relative_to(HOME)) for entry in entries if entry.name == "test-classes"]
    jars = [entry for entry in entries if TEST_JARS.match(entry.name)]
    for folder in [*classes, *TEST_FOLDERS]:
        copy_folder(folder, top)
    for jar in jars:
        copy_jar(jar, top)
    (top / GOLDENS).parent.mkdir(parents=True)
    (top / GOLDENS).symlink_to("../../../target/test-classes/goldens")
    class_path = [*classes, *(f"lib/{jar.name}" for jar in built_jars() + jars)]
    (top / "lib/test-classpath").write_text("".join(f"{entry}\n" for entry in class_path))


def pack(fill: Callable[[Path], None], archive: Path) -> None:
    with tempfile.TemporaryDirectory() as temporary:
        top = Path(temporary, "steelworks")
        (top / "lib").mkdir(parents=True)
        fill(top)
        output_of("tar", "-C", temporary, "-I", "xz -7", "-cf", f"{archive}.part", top.name)
    Path(f"{archive}.part").rename(archive)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    folder = parser.parse_args().folder.resolve()
    folder.mkdir(parents=True, exist_ok=True)
    output_of(HOME / "steel", "version")
    archives = {fill: folder / f"{fill.__name__}.tar.xz" for fill in (libraries, java, tests, project)}
    due = [fill for fill, archive in archives.items() if fill in (project, tests) or not archive.exists()]
    with ThreadPoolExecutor() as pool:
        list(pool.map(pack, due, map(archives.__getitem__, due)))
    for archive in archives.values():
        print(f"{archive.stat().st_size / 2**20:5.1f} MiB  {archive}")


if __name__ == "__main__":
    main()
