package org.steelworks.eval.compare;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.steelworks.core.digest.JsonErrorPosition;
import org.steelworks.eval.source.InvalidTaskData;

/**
 * The offset and correctness of each question in a samples file. Prompts and answers stay in the file, which may be
 * larger than memory.
 */
final class SampleIndex {
    private static final JsonFactory JSON = new JsonFactory();

    /**
     * One line of the file.
     *
     * @param scored whether the line has an {@code acc} value
     * @param promptHash the hash of the prompt, or empty if the line has none
     */
    record Sample(Pair.LineRange range, boolean scored, boolean correct, String promptHash) {}

    private final Map<String, Sample> samples = new LinkedHashMap<>();
    private final Map<String, Integer> occurrences = new HashMap<>();
    private boolean truncated;

    private SampleIndex() {}

    /** Indexes a file in one pass. */
    static SampleIndex read(Path file) throws IOException {
        SampleIndex index = new SampleIndex();
        try (InputStream in = Files.newInputStream(file);
                JsonParser parser = JSON.createParser(in)) {
            while (parser.nextToken() == JsonToken.START_OBJECT) {
                index.add(parser, file);
            }
            if (parser.currentToken() != null) {
                throw new InvalidTaskData(file + ", line " + (index.samples.size() + 1)
                        + ": is not a JSON object; this file was not written by steel eval");
            }
        } catch (StreamConstraintsException e) {
            throw damaged(file, e);
        } catch (JsonParseException e) {
            if (isLastLine(file, e.getLocation().getByteOffset())) {
                index.truncated = true;
                return index;
            }
            throw damaged(file, e);
        }
        return index;
    }

    private static InvalidTaskData damaged(Path file, JsonProcessingException e) {
        return new InvalidTaskData(
                file + JsonErrorPosition.of(e) + ": is damaged (" + e.getOriginalMessage()
                        + "); evaluate again, or use an earlier results file",
                e);
    }

    /** Whether no newline follows the offset. Every complete line ends with one. */
    private static boolean isLastLine(Path file, long offset) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
            in.skipNBytes(Math.min(offset, Files.size(file)));
            int next = in.read();
            while (next >= 0 && next != '\n') {
                next = in.read();
            }
            return next < 0;
        }
    }

    private void add(JsonParser parser, Path file) throws IOException {
        long offset = parser.currentTokenLocation().getByteOffset();
        String docHash = null;
        String promptHash = "";
        boolean scored = false;
        boolean correct = false;
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String field = parser.currentName();
            JsonToken value = parser.nextToken();
            if (field.equals("doc_hash")) {
                docHash = parser.getText();
            } else if (field.equals("prompt_hash")) {
                promptHash = parser.getText();
            } else if (field.equals("acc") && value.isNumeric()) {
                scored = true;
                correct = parser.getDoubleValue() > 0;
            } else {
                parser.skipChildren();
            }
        }
        if (docHash == null) {
            throw new InvalidTaskData(file + ", line " + (samples.size() + 1)
                    + ": has no doc_hash, which identifies the question; this file was not written by steel eval");
        }
        int length = (int) (parser.currentLocation().getByteOffset() - offset);
        // some benchmarks contain a question twice
        int occurrence = occurrences.merge(docHash, 1, Integer::sum);
        samples.put(
                docHash + "#" + occurrence,
                new Sample(new Pair.LineRange(offset, length), scored, correct, promptHash));
    }

    /** The samples by question, in file order. */
    Map<String, Sample> samples() {
        return samples;
    }

    /** Whether the last line is incomplete and was skipped. */
    boolean truncated() {
        return truncated;
    }
}
