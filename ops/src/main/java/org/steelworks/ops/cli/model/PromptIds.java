package org.steelworks.ops.cli.model;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.tensor.HostTensor;

/**
 * Reads prompts as token ids. A JSON file holds a list of ids, a list of such lists, or an object with {@code ids} or
 * {@code input_ids}, either once or once per line. A safetensors file holds {@code input_ids} of shape [S] or [prompts,
 * S].
 */
final class PromptIds {
    private final Path file;
    private final List<int[]> prompts = new ArrayList<>();

    private PromptIds(Path file) {
        this.file = file;
    }

    static List<int[]> read(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file + ": there is no such file; give a file with token ids as JSON");
        }
        if (file.toString().endsWith(".safetensors")) {
            return readSafetensors(file);
        }
        String text;
        try {
            text = Files.readString(file, StandardCharsets.UTF_8);
        } catch (CharacterCodingException e) {
            throw new IOException(file + ": is not UTF-8 text; give token ids as JSON, such as [1, 2, 3]", e);
        }
        PromptIds reader = new PromptIds(file);
        if (text.strip().lines().count() > 1 && isJsonLines(text)) {
            long lineNumber = 0;
            for (String line : text.lines().toList()) {
                lineNumber++;
                if (!line.isBlank()) {
                    reader.add(line, file + ", line " + lineNumber);
                }
            }
        } else {
            reader.add(text, file.toString());
        }
        if (reader.prompts.isEmpty()) {
            throw reader.invalidInput(file.toString(), "it holds no prompt");
        }
        return reader.prompts;
    }

    private static List<int[]> readSafetensors(Path file) throws IOException {
        HostTensor ids = TensorFile.read(file, "input_ids");
        int rank = ids == null ? 0 : ids.shape().rank();
        if (rank != 1 && rank != 2) {
            throw new IOException(file + ": a tensor input_ids of shape [S] or [prompts, S] is needed");
        }
        int length = Math.toIntExact(ids.shape().extent(rank - 1));
        long[] values = TensorFile.integers(ids);
        if (values.length == 0) {
            throw new IOException(file + ": input_ids is empty; give at least one token");
        }
        for (long id : values) {
            if (id != (int) id) {
                throw new IOException(file + ": input_ids holds " + id + ", which is not a valid token id");
            }
        }
        List<int[]> prompts = new ArrayList<>();
        for (int from = 0; from < values.length; from += length) {
            prompts.add(Arrays.stream(values, from, from + length)
                    .mapToInt(id -> (int) id)
                    .toArray());
        }
        return prompts;
    }

    /** Whether the first line is a whole JSON value by itself. */
    private static boolean isJsonLines(String text) {
        try {
            CanonicalJson.read(text.strip().lines().findFirst().orElse(""), "first line");
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private void add(String text, String location) throws IOException {
        JsonNode value;
        try {
            value = CanonicalJson.read(text, location);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
        if (value.isObject()) {
            value = value.has("ids") ? value.get("ids") : value.path("input_ids");
        }
        if (!value.isArray() || value.isEmpty()) {
            throw invalidInput(location, "there is no list of ids");
        }
        if (value.get(0).isArray()) {
            for (JsonNode prompt : value) {
                prompts.add(ids(prompt, location));
            }
        } else {
            prompts.add(ids(value, location));
        }
    }

    private int[] ids(JsonNode list, String location) throws IOException {
        if (!list.isArray() || list.isEmpty()) {
            throw invalidInput(location, "a prompt is empty or is not a list of ids");
        }
        int[] ids = new int[list.size()];
        for (int i = 0; i < ids.length; i++) {
            if (!list.get(i).canConvertToInt() || !list.get(i).isIntegralNumber()) {
                throw invalidInput(location, "id " + i + " is " + list.get(i));
            }
            ids[i] = list.get(i).intValue();
        }
        return ids;
    }

    private IOException invalidInput(String location, String problem) {
        return new IOException(
                location + ": " + problem + "; give token ids as JSON, such as [1, 2, 3], one prompt per line"
                        + (location.equals(file.toString()) ? "" : " of " + file.getFileName()));
    }
}
