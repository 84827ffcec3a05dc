package org.steelworks.ops.run.files;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import org.steelworks.ops.run.curves.StepMetricsJson;

/**
 * The last line of {@code metrics.jsonl} when a run was stopped during a validation. That line ends with a null result followed by
 * spaces. The resumed run writes the result over them. The line keeps its length, because readers remember offsets in the file.
 */
final class MissingValidation {
    /** Enough for any {@code double}. */
    private static final int PADDING = 24;

    private static final String END = "null}" + " ".repeat(PADDING) + "\n";

    private MissingValidation() {}

    /** Moves a null validation result to the end of a line and returns the spaces that have to follow the line. */
    static int prepare(ObjectNode line) {
        for (String key : new String[] {StepMetricsJson.VALIDATION_LOSS, StepMetricsJson.VALIDATION_REWARD}) {
            if (line.path(key).isNull()) {
                line.remove(key);
                line.putNull(key);
                return PADDING;
            }
        }
        return 0;
    }

    /** Whether the last line still lacks its result. */
    static boolean isIn(Path metrics) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(metrics.toFile(), "r")) {
            if (file.length() < END.length()) {
                return false;
            }
            byte[] end = new byte[END.length()];
            file.seek(file.length() - end.length);
            file.readFully(end);
            return Arrays.equals(end, END.getBytes(StandardCharsets.US_ASCII));
        }
    }

    /** Writes the result durably, if the last line lacks one. */
    static void fill(Path metrics, double result) throws IOException {
        if (!isIn(metrics)) {
            return;
        }
        String value = Double.isFinite(result) ? Double.toString(result) : "null";
        String end = value + " ".repeat(END.length() - value.length() - 2) + "}\n";
        try (RandomAccessFile file = new RandomAccessFile(metrics.toFile(), "rwd")) {
            file.seek(file.length() - END.length());
            file.write(end.getBytes(StandardCharsets.US_ASCII));
        }
    }
}
