package org.steelworks.ops.cli.quickstart;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Splits cleaned documents into training text and held-out text. Passages are held out evenly from the whole text: short
 * documents as a whole, and the ends of long ones. A text that is a single document is therefore split too.
 */
public final class HeldOutText {
    private static final double MAX_HELD_OUT_FRACTION = 0.05;
    /** The maximum size of the held-out text: enough for a stable loss, but small enough to validate often. */
    private static final double MAX_HELD_OUT_BYTES = 50_000;

    private static final double PASSAGE_CHARACTERS = 1000;
    /**
     * Limits the passage length for small corpora. At up to 3 bytes per character, at least two passages fit in the
     * held-out text.
     */
    private static final double BYTES_PER_PASSAGE_CHARACTER = 8;

    private HeldOutText() {}

    /** Writes both files, with one {@code {"text"}} per line. The held-out file is empty for a text of a few words. */
    public static void split(List<Path> documents, Path training, Path heldOut) throws IOException {
        long bytes = 0;
        for (Path file : documents) {
            bytes += Files.size(file);
        }
        double heldOutFraction = Math.min(MAX_HELD_OUT_FRACTION, MAX_HELD_OUT_BYTES / bytes);
        double passageLength =
                Math.max(2, Math.min(PASSAGE_CHARACTERS, heldOutFraction * bytes / BYTES_PER_PASSAGE_CHARACTER));
        double charactersToHoldOut = 0;
        try (OutputStream trainingOut = new BufferedOutputStream(Files.newOutputStream(training));
                OutputStream heldOutStream = new BufferedOutputStream(Files.newOutputStream(heldOut))) {
            for (Path file : documents) {
                try (BufferedReader lines = Files.newBufferedReader(file)) {
                    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                        String text = JSON.readTree(line).path("text").asText();
                        charactersToHoldOut += heldOutFraction * text.length();
                        int splitIndex = charactersToHoldOut < Math.min(passageLength, text.length())
                                ? text.length()
                                : splitIndex(text, (int) charactersToHoldOut);
                        charactersToHoldOut -= text.length() - splitIndex;
                        write(trainingOut, text.substring(0, splitIndex));
                        write(heldOutStream, text.substring(splitIndex));
                    }
                }
            }
        }
    }

    /**
     * Returns the index at which the last {@code length} characters start, moved back to a line start if one is near.
     */
    private static int splitIndex(String text, int length) {
        if (length >= text.length()) {
            return 0;
        }
        int splitIndex = text.length() - length;
        int lineStart = text.lastIndexOf('\n', splitIndex) + 1;
        if (lineStart > 0 && splitIndex - lineStart < length) {
            return lineStart;
        }
        return Character.isLowSurrogate(text.charAt(splitIndex)) ? splitIndex - 1 : splitIndex;
    }

    private static void write(OutputStream out, String text) throws IOException {
        if (!text.isEmpty()) {
            out.write(JSON.writeValueAsBytes(JSON.createObjectNode().put("text", text)));
            out.write('\n');
        }
    }
}
