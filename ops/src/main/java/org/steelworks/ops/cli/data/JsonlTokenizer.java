package org.steelworks.ops.cli.data;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.io.Daemons;
import org.steelworks.text.StrictUtf8;
import org.steelworks.text.tokens.Tokenizer;

/** Encodes or decodes JSON lines in parallel, and keeps their order. Only a few batches are in memory at a time. */
final class JsonlTokenizer implements AutoCloseable {
    private static final int BATCH_BYTES = 1 << 16;
    private static final int MAX_LINE_BYTES = 1 << 28;

    private record Line(long number, byte[] bytes) {}

    private final Tokenizer tokenizer;
    private final boolean decode;
    private final int threads;
    private final ExecutorService workers;

    JsonlTokenizer(Tokenizer tokenizer, boolean decode, int threads) {
        this.tokenizer = tokenizer;
        this.decode = decode;
        this.threads = threads;
        this.workers = Executors.newFixedThreadPool(threads, Daemons.named("steel-tokens"));
    }

    /**
     * Processes the whole stream. At an invalid line it fails, after writing the batches that precede that line's
     * batch.
     */
    void run(InputStream in, PrintWriter out) throws IOException {
        ByteLines input = new ByteLines(in, MAX_LINE_BYTES);
        Deque<Future<String>> pending = new ArrayDeque<>();
        boolean hasMore = true;
        while (hasMore) {
            List<Line> batch = new ArrayList<>();
            for (int bytes = 0; hasMore && bytes < BATCH_BYTES; ) {
                byte[] line = input.next();
                hasMore = line != null;
                if (hasMore) {
                    bytes += line.length + 1;
                    batch.add(new Line(input.lineNumber(), line));
                }
            }
            pending.add(workers.submit(() -> processBatch(batch)));
            while (pending.size() > (hasMore ? 2 * threads : 0)) {
                out.print(awaitNext(pending));
            }
            out.flush();
        }
    }

    private static String awaitNext(Deque<Future<String>> pending) throws IOException {
        try {
            return pending.remove().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof InvalidLineException invalid) {
                throw new IOException(invalid.getMessage(), invalid);
            }
            throw new IllegalStateException(e.getCause());
        }
    }

    private static final class InvalidLineException extends RuntimeException {
        InvalidLineException(long line, String reason) {
            super("standard input, line " + line + ": " + reason);
        }
    }

    private String processBatch(List<Line> batch) {
        StringBuilder output = new StringBuilder();
        for (Line line : batch) {
            JsonNode object = parse(line);
            if (decode) {
                appendText(output, line, object.path("ids"));
            } else {
                appendIds(output, line, object.path("text"));
            }
        }
        return output.toString();
    }

    private static JsonNode parse(Line line) {
        String text;
        try {
            String decoded = StrictUtf8.decode(line.bytes());
            boolean hasBom = line.number() == 1 && decoded.startsWith("\uFEFF");
            text = hasBom ? decoded.substring(1) : decoded;
        } catch (CharacterCodingException e) {
            throw new InvalidLineException(line.number(), "is not UTF-8; convert the text to UTF-8");
        }
        try {
            return CanonicalJson.read(text, "standard input, line " + line.number());
        } catch (IllegalArgumentException e) {
            throw new InvalidLineException(
                    line.number(), "is not JSON (" + cause(e) + "); give one JSON object per line");
        }
    }

    private static String cause(Throwable failure) {
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        return cause.getMessage().lines().findFirst().orElse("it ends too early");
    }

    private void appendIds(StringBuilder output, Line line, JsonNode text) {
        if (!text.isTextual()) {
            throw new InvalidLineException(line.number(), "has no string field \"text\"; did you mean --decode?");
        }
        int[] ids;
        try {
            ids = tokenizer.encode(text.textValue());
        } catch (IllegalArgumentException e) {
            throw new InvalidLineException(line.number(), e.getMessage());
        }
        output.append("{\"ids\":[");
        for (int i = 0; i < ids.length; i++) {
            output.append(i == 0 ? "" : ",").append(ids[i]);
        }
        output.append("]}\n");
    }

    private void appendText(StringBuilder output, Line line, JsonNode list) {
        if (!list.isArray()) {
            throw new InvalidLineException(line.number(), "has no list field \"ids\"");
        }
        int[] ids = new int[list.size()];
        for (int i = 0; i < ids.length; i++) {
            JsonNode id = list.get(i);
            if (!id.canConvertToInt()
                    || !id.isIntegralNumber()
                    || id.intValue() < 0
                    || id.intValue() > tokenizer.largestId()) {
                throw new InvalidLineException(
                        line.number(),
                        "id " + i + " is " + id + ", the ids of " + tokenizer + " go from 0 to "
                                + tokenizer.largestId());
            }
            ids[i] = id.intValue();
        }
        output.append("{\"text\":\"");
        JsonStringEncoder.getInstance().quoteAsString(tokenizer.decode(ids, false), output);
        output.append("\"}\n");
    }

    @Override
    public void close() {
        workers.shutdownNow();
    }
}
