package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;

/**
 * Records the caller and response status of every modifying request as a line in {@code audit.jsonl}. Large files are
 * rotated to {@code audit.1.jsonl}, {@code audit.2.jsonl} and so on. Writes are asynchronous unless the queue is full.
 */
public final class AuditLog implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
    private static final String NAME = "audit";
    private static final String EXTENSION = ".jsonl";
    private static final int QUEUE_CAPACITY = 10_000;
    private static final int MAX_FILES = 5;
    private static final long MAX_FILE_BYTES = 20 << 20;

    private final Path dir;
    private final Clock clock;
    private final long maxFileBytes;
    private final ExecutorService writer;
    private boolean lastWriteFailed;

    /** @param dir the node's folder */
    public AuditLog(Path dir, Clock clock) {
        this(dir, clock, MAX_FILE_BYTES);
    }

    AuditLog(Path dir, Clock clock, long maxFileBytes) {
        this.dir = dir;
        this.clock = clock;
        this.maxFileBytes = maxFileBytes;
        this.writer = new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(QUEUE_CAPACITY),
                Daemons.named("steel-audit"),
                new ThreadPoolExecutor.CallerRunsPolicy());
    }

    /**
     * Records a request.
     *
     * @param principal the caller, or null if the request had no valid token
     */
    void add(Tokens.Principal principal, String method, String path, int status, String requestId) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("time", clock.instant().truncatedTo(ChronoUnit.MILLIS).toString());
        line.put("token", principal == null ? null : principal.name());
        line.put("role", principal == null ? null : principal.role().key());
        line.put("method", method).put("path", path).put("status", status).put("request", requestId);
        writer.execute(() -> write(line + "\n"));
    }

    private synchronized void write(String line) {
        Path file = file(0);
        try {
            if (Files.exists(file) && Files.size(file) >= maxFileBytes) {
                for (int number = MAX_FILES - 1; number > 0; number--) {
                    if (Files.exists(file(number - 1))) {
                        Files.move(file(number - 1), file(number), StandardCopyOption.REPLACE_EXISTING);
                    }
                }
            }
            Files.writeString(file, line, StandardCharsets.UTF_8, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            lastWriteFailed = false;
        } catch (IOException e) {
            // Report a lasting failure only once. Router also writes most authorized changes to the node's log.
            if (!lastWriteFailed) {
                LOG.error("{} cannot be written: {}", file, e.toString());
            }
            lastWriteFailed = true;
        }
    }

    private Path file(int number) {
        return dir.resolve(NAME + (number == 0 ? "" : "." + number) + EXTENSION);
    }

    /** Waits up to 2 s for queued entries to be written. */
    @Override
    public void close() {
        writer.shutdown();
        try {
            if (!writer.awaitTermination(2, TimeUnit.SECONDS)) {
                LOG.warn("The last entries of {} are missing: they could not be written to disk", file(0));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
