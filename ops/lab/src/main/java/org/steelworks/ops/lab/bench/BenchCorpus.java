package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.io.Disk;
import org.steelworks.data.read.RawFile;
import org.steelworks.ops.examples.QuickstartCorpus;

/**
 * A benchmark corpus. The generated one has Chinese and English prose, exercises and code, with the noise of real data.
 *
 * @param file a JSON Lines file with a {@code text} key per line
 * @param bytes the total UTF-8 size of the texts
 * @param documents the number of lines
 */
public record BenchCorpus(Path file, long bytes, long documents) {

    /** Validates and measures an existing corpus file. */
    public static BenchCorpus of(Path file) throws IOException {
        long bytes = 0;
        long documents = 0;
        try (BufferedReader lines = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                JsonNode text = JSON.readTree(line).path("text");
                if (!text.isTextual()) {
                    throw new BenchFailure(file + " line " + (documents + 1)
                            + ": has no key \"text\" with a string; write one {\"text\": …} per line");
                }
                bytes += text.textValue().getBytes(StandardCharsets.UTF_8).length;
                documents++;
            }
        } catch (JsonProcessingException e) {
            throw new BenchFailure(file + " line " + (documents + 1) + " is not JSON: " + e.getOriginalMessage(), e);
        }
        if (documents == 0) {
            throw new BenchFailure(file + " holds no document");
        }
        return new BenchCorpus(file, bytes, documents);
    }

    /** Generates a corpus of the given size from the quickstart documents, using successive seeds. */
    public static BenchCorpus generate(Path folder, int megabytes) throws IOException {
        Path file = folder.resolve("corpus.jsonl");
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
            long written = 0;
            for (long seed = 1; written < megabytes * 1_000_000L; seed++) {
                Path raw = folder.resolve("raw-" + seed);
                for (Path source : QuickstartCorpus.write(raw, seed).files()) {
                    written += copyTexts(source, out, megabytes * 1_000_000L - written);
                }
                Disk.delete(raw);
            }
        }
        return of(file);
    }

    /** Copies JSON Lines documents and returns the bytes of text copied. Skips other formats and malformed records. */
    private static long copyTexts(Path source, OutputStream out, long maxBytes) throws IOException {
        String name = source.getFileName().toString();
        if (!name.contains(".jsonl")) {
            return 0;
        }
        long copied = 0;
        try (BufferedReader lines = new BufferedReader(
                new InputStreamReader(RawFile.decompressed(name, RawFile.open(source, 0)), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null && copied < maxBytes; line = lines.readLine()) {
                String text = text(line);
                if (text != null) {
                    out.write((JSON.createObjectNode().put("text", text) + "\n").getBytes(StandardCharsets.UTF_8));
                    copied += text.getBytes(StandardCharsets.UTF_8).length;
                }
            }
        }
        return copied;
    }

    private static String text(String line) {
        try {
            return JSON.readTree(line).path("text").textValue();
        } catch (JsonProcessingException e) {
            return null;
        }
    }
}
