package org.steelworks.ops.node.wiring;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;

/** Follows a job of a local node until it ends, by tailing its metrics and events and polling its state. */
public final class JobFollower {
    private static final long POLL_MS = 100;
    /** The number of bytes of existing metrics to replay, which is about 2,000 steps. */
    private static final int HISTORY_BYTES = 512 << 10;

    /** Receives updates on the thread that called {@link JobFollower#follow}. */
    public interface Listener {
        /**
         * Receives one of the last existing lines of {@code metrics.jsonl}, before any new lines. Existing events are
         * not replayed.
         */
        void replayHistory(JsonNode metrics);

        /** A line of {@code metrics.jsonl}. */
        void step(JsonNode metrics);

        /** A line of {@code events.jsonl}. */
        void event(JsonNode event);

        /** The job's state, about ten times a second. */
        void state(JobView job);
    }

    private final LocalNode node;
    private final Listener listener;
    private final Tail metrics;
    private final Tail events;

    /**
     * Creates a follower. Call this before the job starts or resumes, because the files' current content is treated as
     * history.
     *
     * @param dir the job's folder, which may not exist yet
     */
    public JobFollower(LocalNode node, Path dir, Listener listener) {
        this.node = node;
        this.listener = listener;
        this.metrics = new Tail(dir.resolve("metrics.jsonl"));
        this.events = new Tail(dir.resolve("events.jsonl"));
    }

    /**
     * Follows the job until it ends, and returns its final state.
     *
     * @throws NodeFailure if the job cannot finish because none of the node's workers can start
     */
    public JobView follow(JobId job) throws InterruptedException {
        metrics.replayHistory(listener::replayHistory);
        events.replayHistory(old -> {});
        while (true) {
            JobView view = ((JobAnswer.Found) node.ask(replyTo -> new JobScheduler.Get(job, replyTo))).job();
            events.lines(listener::event);
            metrics.lines(listener::step);
            listener.state(view);
            if (view.state().ended()) {
                return view;
            }
            String workerFailure = node.permanentWorkerFailure();
            if (!workerFailure.isEmpty()) {
                throw new NodeFailure("no worker process can be started, so the run cannot continue: " + workerFailure
                        + "; fix that, then resume with --resume");
            }
            synchronized (this) {
                wait(POLL_MS);
            }
        }
    }

    /** Reads the new complete lines of a growing file. */
    private static final class Tail {
        private final Path file;
        private final long initialLength;
        private long offset;
        private boolean skipPartialLine;

        Tail(Path file) {
            this.file = file;
            try {
                this.initialLength = Files.exists(file) ? Files.size(file) : 0;
            } catch (IOException e) {
                throw new UncheckedIOException(file + " cannot be read", e);
            }
        }

        /** Reads the last lines that were complete when this tail was created. */
        void replayHistory(Consumer<JsonNode> consumer) {
            offset = Math.max(0, initialLength - HISTORY_BYTES);
            skipPartialLine = offset > 0;
            lines(consumer, initialLength);
        }

        void lines(Consumer<JsonNode> consumer) {
            lines(consumer, Long.MAX_VALUE);
        }

        private void lines(Consumer<JsonNode> consumer, long end) {
            if (!Files.exists(file)) {
                return;
            }
            try {
                for (String line : read(end)) {
                    consumer.accept(JSON.readTree(line));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(file + " cannot be read", e);
            }
        }

        private List<String> read(long end) throws IOException {
            try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
                long remaining = Math.min(end, in.length()) - offset;
                byte[] bytes = new byte[(int) Math.min(1 << 20, Math.max(0, remaining))];
                in.seek(offset);
                // The file may shrink meanwhile: on a full disk, each retry first removes the incomplete last line.
                int length = in.read(bytes);
                List<String> lines = new ArrayList<>();
                int start = 0;
                for (int i = 0; i < length; i++) {
                    if (bytes[i] == '\n') {
                        if (!skipPartialLine) {
                            lines.add(new String(bytes, start, i - start, StandardCharsets.UTF_8));
                        }
                        skipPartialLine = false;
                        start = i + 1;
                    }
                }
                offset += start;
                return lines;
            }
        }
    }
}
