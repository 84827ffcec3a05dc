package org.steelworks.ops.jobs.finetune;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The last lines that a program wrote. */
final class OutputTail {
    private static final int LINES = 5;
    private static final int LONGEST = 300;
    private static final long END_MS = 500;

    private final Deque<String> lines = new ArrayDeque<>();
    private final CountDownLatch ended = new CountDownLatch(1);

    private long count;

    /** Reads a stream to its end. */
    Runnable of(InputStream stream) {
        return () -> {
            try (BufferedReader reader = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
                for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                    add(line);
                }
            } catch (IOException e) {
                add(e.toString());
            } finally {
                ended.countDown();
            }
        };
    }

    private synchronized void add(String line) {
        count++;
        lines.add(shortened(line));
        if (lines.size() > LINES) {
            lines.remove();
        }
    }

    /** Lines so far. */
    synchronized long count() {
        return count;
    }

    /** So far; of a program that just ended, all of them. */
    String text() {
        try {
            boolean whole = ended.await(END_MS, TimeUnit.MILLISECONDS);
            synchronized (this) {
                return String.join(" | ", lines) + (whole || lines.isEmpty() ? "" : " …");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }

    static String shortened(String text) {
        return text.length() <= LONGEST ? text : text.substring(0, LONGEST) + "…";
    }
}
