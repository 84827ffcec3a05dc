package org.steelworks.ops.workflow.quickstart;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits cleaned documents into training text and held-out text. Passages are held out evenly from the whole text: short
 * documents as a whole, and the ends of longer ones. A very long document, such as a book, gives the end of each of
 * its sections. Its parts are joined again on both sides, so that no gap becomes the end of a document.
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

    private final double heldOutFraction;
    private final double passageLength;
    private double charactersToHoldOut;

    private HeldOutText(long bytes) {
        heldOutFraction = Math.min(MAX_HELD_OUT_FRACTION, MAX_HELD_OUT_BYTES / bytes);
        passageLength =
                Math.max(2, Math.min(PASSAGE_CHARACTERS, heldOutFraction * bytes / BYTES_PER_PASSAGE_CHARACTER));
    }

    /** Writes both files, with one {@code {"text"}} per line. The held-out file is empty for a text of a few words. */
    public static void split(List<Path> documents, Path training, Path heldOut) throws IOException {
        long bytes = 0;
        for (Path file : documents) {
            bytes += Files.size(file);
        }
        HeldOutText splitter = new HeldOutText(bytes);
        try (OutputStream trainingOut = new BufferedOutputStream(Files.newOutputStream(training));
                OutputStream heldOutStream = new BufferedOutputStream(Files.newOutputStream(heldOut))) {
            for (Path file : documents) {
                try (BufferedReader lines = Files.newBufferedReader(file)) {
                    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                        splitter.splitDocument(JSON.readTree(line).path("text").asText(), trainingOut, heldOutStream);
                    }
                }
            }
        }
    }

    private void splitDocument(String text, OutputStream trainingOut, OutputStream heldOutStream) throws IOException {
        StringBuilder training = new StringBuilder();
        StringBuilder heldOut = new StringBuilder();
        for (String section : sections(text)) {
            charactersToHoldOut += heldOutFraction * section.length();
            int splitIndex = charactersToHoldOut < Math.min(passageLength, section.length())
                    ? section.length()
                    : splitIndex(section, (int) charactersToHoldOut);
            charactersToHoldOut -= section.length() - splitIndex;
            training.append(section, 0, splitIndex);
            heldOut.append(section, splitIndex, section.length());
        }
        write(trainingOut, training.toString());
        write(heldOutStream, heldOut.toString());
    }

    /** Cuts a document into sections that each give about one passage, at line starts if some are near. */
    private List<String> sections(String text) {
        int count = (int) (heldOutFraction * text.length() / PASSAGE_CHARACTERS);
        List<String> sections = new ArrayList<>();
        int start = 0;
        for (long i = 1; i < count; i++) {
            int end = boundary(text, (int) (i * text.length() / count), (int) PASSAGE_CHARACTERS);
            sections.add(text.substring(start, end));
            start = end;
        }
        sections.add(text.substring(start));
        return sections;
    }

    /**
     * Returns the index at which the last {@code length} characters start, moved back to a line start if one is near.
     */
    private static int splitIndex(String text, int length) {
        return length >= text.length() ? 0 : boundary(text, text.length() - length, length);
    }

    /** Moves an index back to a line start within the distance, or else to the start of its character. */
    private static int boundary(String text, int splitIndex, int distance) {
        int lineStart = text.lastIndexOf('\n', splitIndex) + 1;
        if (lineStart > 0 && splitIndex - lineStart < distance) {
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
