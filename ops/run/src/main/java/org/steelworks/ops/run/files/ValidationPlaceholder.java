package org.steelworks.ops.run.files;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import org.steelworks.ops.run.curves.StepMetricsJson;

/**
 * Manages the placeholder in {@code metrics.jsonl} for a validation that was interrupted by a stop. The last line then
 * ends with a null validation result followed by padding. The resumed run overwrites these in place. The line keeps its
 * length, because readers store offsets into the file.
 */
final class ValidationPlaceholder {
    /** The number of padding spaces, enough for any formatted {@code double}. */
    private static final int PADDING = 24;

    private static final String PLACEHOLDER_SUFFIX = "null}" + " ".repeat(PADDING) + "\n";

    private ValidationPlaceholder() {}

    /**
     * Moves a null validation result to the end of a line. Returns the number of padding spaces to append, which is 0
     * if there is no null result.
     */
    static int reserveSpace(ObjectNode line) {
        for (String key : new String[] {StepMetricsJson.VALIDATION_LOSS, StepMetricsJson.VALIDATION_REWARD}) {
            if (line.path(key).isNull()) {
                line.remove(key);
                line.putNull(key);
                return PADDING;
            }
        }
        return 0;
    }

    /** Whether the last metrics line ends with the placeholder. */
    static boolean isPresentIn(Path metrics) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(metrics.toFile(), "r")) {
            if (file.length() < PLACEHOLDER_SUFFIX.length()) {
                return false;
            }
            byte[] end = new byte[PLACEHOLDER_SUFFIX.length()];
            file.seek(file.length() - end.length);
            file.readFully(end);
            return Arrays.equals(end, PLACEHOLDER_SUFFIX.getBytes(StandardCharsets.US_ASCII));
        }
    }

    /** Durably replaces the placeholder with the validation result. Does nothing if there is no placeholder. */
    static void fill(Path metrics, double result) throws IOException {
        if (!isPresentIn(metrics)) {
            return;
        }
        String value = Double.isFinite(result) ? Double.toString(result) : "null";
        String end = value + " ".repeat(PLACEHOLDER_SUFFIX.length() - value.length() - 2) + "}\n";
        try (RandomAccessFile file = new RandomAccessFile(metrics.toFile(), "rwd")) {
            file.seek(file.length() - PLACEHOLDER_SUFFIX.length());
            file.write(end.getBytes(StandardCharsets.US_ASCII));
        }
    }
}
