package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.foreign.SkippedTokens;

/**
 * Refuses a folder whose chosen files are far too small for the token files that it skips. Such files are usually notes
 * about the corpus.
 */
final class FolderSizeCheck {
    /** A token stands for at least one byte of text. The factor allows for several tokenized copies of the text. */
    private static final int MAX_TOKENS_PER_BYTE = 4;
    /** Fewer skipped tokens are no corpus. */
    private static final int MIN_TOKENS = 256;

    private FolderSizeCheck() {}

    static void check(InputFiles.Folder folder, int vocabularySize) throws IOException {
        Optional<SkippedTokens> skipped = SkippedTokens.above(MIN_TOKENS, folder.skipped(), vocabularySize);
        if (skipped.isEmpty() || hasBytes(folder.chosen(), skipped.get().tokens() / MAX_TOKENS_PER_BYTE)) {
            return;
        }
        Path tokens = skipped.get().largest();
        List<InputFiles.Input> chosen = folder.chosen();
        InputFiles.Input largest = chosen.stream()
                .max(Comparator.comparingLong(InputFiles.Input::bytes))
                .orElseThrow();
        throw new InvalidTokens(String.format(
                Locale.ROOT,
                "%s: only %s%s would be packed, with %,d bytes, but %s and the other skipped files hold about %,d"
                        + " token ids, so the corpus would be left out. Name the files that you mean with --in: the"
                        + " token files%s, or the others",
                DisplayName.of(folder.root()),
                DisplayName.of(largest.path()),
                chosen.size() == 1 ? "" : " and " + (chosen.size() - 1) + " smaller files",
                chosen.stream().mapToLong(InputFiles.Input::bytes).sum(),
                DisplayName.of(tokens),
                skipped.get().tokens(),
                skipped.get().preparation().map(step -> " (" + step + ")").orElse("")));
    }

    /** Whether the readable files have this many bytes of text. An id counts as one. */
    private static boolean hasBytes(List<InputFiles.Input> files, long needed) throws IOException {
        List<PackInput> readable = new ArrayList<>();
        long ids = 0;
        long stored = 0;
        for (InputFiles.Input file : files) {
            if (file.array().isPresent()) {
                ids += file.array().get().count();
            } else {
                try {
                    readable.add(PackInput.openTextOrIds(file, FieldRule.TEXT));
                    stored += file.bytes();
                } catch (FormatDetector.UnsupportedFile e) {
                    continue;
                }
            }
            if (ids + stored >= needed) {
                return true;
            }
        }
        // Repetitive text may be compressed to almost nothing.
        long bytes = ids;
        for (PackInput input : readable) {
            try (RecordSource records = input.records().records()) {
                for (RawLine line = records.next(); line != null; line = records.next()) {
                    bytes += line.bytes().length;
                    if (bytes >= needed) {
                        return true;
                    }
                }
            }
        }
        return false;
    }
}
