package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.steelworks.ops.cli.console.CommandFailure;

/** Prints a job's log as it grows. It tracks the byte offset, so a lost connection neither drops nor repeats output. */
final class LogFollower {
    private static final Set<String> FINAL_STATES = Set.of("stopped", "failed", "succeeded");
    private static final long POLL_INTERVAL_MS = 300;

    private final ApiClient client;
    private final String id;
    private final PrintWriter out;
    private final PrintWriter err;
    private long offset;

    LogFollower(ApiClient client, String id, PrintWriter out, PrintWriter err) {
        this.client = client;
        this.id = id;
        this.out = out;
        this.err = err;
    }

    /** Prints the log as it is now. */
    void printAvailable() {
        while (printChunk(true)) {
            out.flush();
        }
    }

    /** Prints the log until the job has ended, and returns the job's final status. */
    JsonNode follow() throws InterruptedException {
        JsonNode job = client.job(id);
        OutageRetry outage = new OutageRetry(err, "then the log continues where it stopped");
        while (true) {
            try {
                // Fetch the state before the log, so that the log of an ended job is complete.
                job = client.job(id);
                boolean hasEnded = hasEnded(job);
                while (printChunk(hasEnded)) {
                    out.flush();
                }
                if (hasEnded) {
                    return job;
                }
                outage.onSuccess();
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
            } catch (CommandFailure failure) {
                outage.onFailure(failure);
            }
        }
    }

    static boolean hasEnded(JsonNode job) {
        return FINAL_STATES.contains(job.path("state").asText().toLowerCase(Locale.ROOT));
    }

    /** Prints the next chunk. Returns false if there was nothing to print. */
    private boolean printChunk(boolean isFinal) {
        byte[] bytes = client.log(id, offset);
        int length = completeUtf8Length(bytes);
        if (length == 0 && isFinal) {
            length = bytes.length;
        }
        out.print(new String(bytes, 0, length, StandardCharsets.UTF_8));
        offset += length;
        return length > 0;
    }

    /** Returns the length of the longest prefix that does not end inside a UTF-8 character. */
    static int completeUtf8Length(byte[] bytes) {
        int length = bytes.length;
        for (int back = 1; back <= Math.min(3, bytes.length); back++) {
            int value = bytes[bytes.length - back] & 0xFF;
            int size = value >= 0xF0 ? 4 : value >= 0xE0 ? 3 : value >= 0xC0 ? 2 : 1;
            if (value < 0x80 || value >= 0xC0) {
                return size > back ? length - back : length;
            }
        }
        return length;
    }
}
