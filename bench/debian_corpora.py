"""Builds english.jsonl and chinese.jsonl from Debian's manuals and dictionaries, for encoding.py.

    python3 bench/debian_corpora.py FOLDER

The packages are downloaded with apt-get and unpacked with dpkg-deb, which needs no root. The text is real and holds no
paragraph twice, because repeated text flatters a cache of words.
"""

import gzip
import html
import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path

LINUX_DOC = "linux-doc-6.1"
CHINESE_PACKAGES = [
    "debian-edu-doc-zh-cn",
    "debian-faq-zh-cn",
    "debian-handbook",
    "debian-reference-zh-cn",
    "debian-reference-zh-tw",
    "fortunes-zh",
    "gimp-help-zh-cn",
    "kicad-doc-zh",
    "libreoffice-help-zh-cn",
    "libreoffice-help-zh-tw",
    "maint-guide-zh-cn",
    "maint-guide-zh-tw",
    "manpages-zh",
]
DOCUMENT_CHARACTERS = 4000
HAN = re.compile("[\u4e00-\u9fff]")
HTML_BLOCK = re.compile(r"</?(?:p|div|li|td|th|dt|dd|h[1-6]|pre|title)\b[^>]*>")
MARKUP = re.compile(r"<[^>]*>|\x1b\[[0-9;]*m|\\f[BIRP]|^\.[A-Za-z]+ ?", re.MULTILINE)
PARAGRAPH_END = re.compile(r"\n\s*\n")


def unpack(packages: list[str], folder: Path) -> Path:
    folder.mkdir()
    subprocess.run(["apt-get", "-qq", "download", *packages], cwd=folder, check=True)
    for archive in sorted(folder.glob("*.deb")):
        print(f"unpacking {archive.name}", file=sys.stderr)
        subprocess.run(["dpkg-deb", "-x", str(archive), str(folder / "files")], check=True)
    return folder / "files"


def files_below(folder: Path, pattern: str) -> list[Path]:
    return [file for file in sorted(folder.glob(pattern)) if file.is_file() and not file.is_symlink()]


def read_text(file: Path) -> str:
    content = file.read_bytes()
    return (gzip.decompress(content) if file.suffix in (".gz", ".dz") else content).decode("utf-8", "ignore")


def english_paragraphs(files: Path) -> Iterator[str]:
    manual = files_below(files, "usr/share/doc/*/Documentation/**/*")
    for file in manual + files_below(files, "usr/share/dictd/*.dict.dz"):
        if "translations" not in file.parts and ".gif" not in file.suffixes:
            yield from PARAGRAPH_END.split(read_text(file))


def chinese_paragraphs(linux_doc: Path, files: Path) -> Iterator[str]:
    """Yields the paragraphs in which at least a fifth of the characters are Chinese."""
    sources = files_below(linux_doc, "usr/share/doc/*/Documentation/translations/zh_*/**/*")
    sources += files_below(files, "usr/share/man/zh_*/*/*")
    sources += [file for file in files_below(files, "usr/share/games/fortunes/*") if not file.suffix]
    sources += [file for file in files_below(files, "**/*.html") if "zh" in str(file.relative_to(files))]
    for file in sources:
        text = html.unescape(MARKUP.sub("", HTML_BLOCK.sub("\n\n", read_text(file))))
        for paragraph in map(str.strip, PARAGRAPH_END.split(text)):
            if paragraph and 5 * len(HAN.findall(paragraph)) >= len(paragraph):
                yield paragraph


def write_documents(paragraphs: Iterable[str], target: Path) -> None:
    documents: list[list[str]] = [[]]
    characters = 0
    for paragraph in dict.fromkeys(paragraphs):
        if characters >= DOCUMENT_CHARACTERS:
            documents.append([])
            characters = 0
        documents[-1].append(paragraph)
        characters += len(paragraph)
    lines = (json.dumps({"text": "\n\n".join(document)}, ensure_ascii=False) + "\n" for document in documents)
    target.write_text("".join(lines), encoding="utf-8")


def build_corpora(folder: Path) -> list[Path]:
    """Returns the two corpora in the folder, and builds them if one is missing."""
    english, chinese = folder / "english.jsonl", folder / "chinese.jsonl"
    if not (english.exists() and chinese.exists()):
        folder.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory() as temporary:
            english_files = unpack([LINUX_DOC, "dict-gcide"], Path(temporary, "english"))
            chinese_files = unpack(CHINESE_PACKAGES, Path(temporary, "chinese"))
            write_documents(english_paragraphs(english_files), english)
            write_documents(chinese_paragraphs(english_files, chinese_files), chinese)
    return [english, chinese]


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    for corpus in build_corpora(Path(sys.argv[1])):
        print(f"{corpus}: {corpus.stat().st_size / 1e6:.1f} MB")
