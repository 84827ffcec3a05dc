package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.run.replay.LedgerReplay;
import org.steelworks.ops.run.report.ReportTask;

/**
 * Describes the work of an {@link EvalMain} that computes a run's report. It is sent instead of the recipe. The result is
 * sent in pieces, because it may exceed a message: each sample's line is the number of pieces and one of them in Base64.
 *
 * @param identity see {@link #identity(Path, long)}
 */
record ReportWork(ReportTask task, int threads, long lastStep, String identity) {
    private static final String PREFIX = "report ";
    private static final int PIECE_BYTES = 24 << 10;

    /** Parses a request's recipe field. Returns empty if it holds other work. */
    static Optional<ReportWork> parse(String recipe) throws IOException {
        return recipe.startsWith(PREFIX)
                ? Optional.of(JSON.readValue(recipe.substring(PREFIX.length()), ReportWork.class))
                : Optional.empty();
    }

    /** Tells the run's folder from another one at the same path, such as an older copy on another machine. */
    static String identity(Path run, long lastStep) throws IOException {
        return LedgerReplay.identity(run, lastStep, lastStep) + " " + Files.size(run.resolve("metrics.jsonl"));
    }

    String serialize() {
        return PREFIX + EvalMain.line(this);
    }

    /** Checks that this machine sees the run's folder, then serves requests until interrupted. */
    void serve(VerifyWork.RequestSource requests, Consumer<String> replies) throws IOException, InterruptedException {
        Path run = Path.of(task.dir());
        if (!Files.isDirectory(run) || !identity(run, lastStep).equals(identity)) {
            throw new IOException("that node does not share the folder " + run);
        }
        replies.accept(EvalMain.METADATA_PREFIX + identity);
        while (true) {
            requests.next();
            List<String> pieces = split(ChildTasks.IN_PROCESS.run(task));
            for (int i = 0; i < pieces.size(); i++) {
                replies.accept(EvalMain.SAMPLE_PREFIX + i + " " + pieces.get(i));
            }
        }
    }

    static List<String> split(String report) {
        byte[] bytes = report.getBytes(StandardCharsets.UTF_8);
        int count = (bytes.length + PIECE_BYTES - 1) / PIECE_BYTES;
        List<String> pieces = new ArrayList<>();
        for (int from = 0; from < bytes.length; from += PIECE_BYTES) {
            byte[] piece = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + PIECE_BYTES));
            pieces.add(count + " " + Base64.getEncoder().encodeToString(piece));
        }
        return pieces;
    }

    /**
     * Returns empty while a piece is missing.
     *
     * @param pieces the lines that have arrived, at least one, in their order
     */
    static Optional<String> join(List<String> pieces) {
        if (!pieces.get(0).startsWith(pieces.size() + " ")) {
            return Optional.empty();
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        pieces.forEach(piece -> bytes.writeBytes(Base64.getDecoder().decode(piece.substring(piece.indexOf(' ') + 1))));
        return Optional.of(bytes.toString(StandardCharsets.UTF_8));
    }
}
