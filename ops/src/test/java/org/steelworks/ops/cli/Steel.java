package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.data.shard.FileDigest;

/** Test helpers that run commands in this process and read run folders. */
public final class Steel {

    public static final ObjectMapper JSON = new ObjectMapper();

    private Steel() {}

    /** Runs a command, asserts that it succeeds, and returns its standard output. */
    public static String ok(Object... arguments) {
        CliRun run = CliRun.of(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    /** Runs a command, asserts that it fails without a stack trace, and returns its standard error. */
    public static String expectFailure(Object... arguments) {
        CliRun run = CliRun.of(arguments);
        assertThat(run.exitCode()).as(run.err()).isNotZero();
        assertThat(run.err()).doesNotContain("Exception", "unexpected error");
        return run.err();
    }

    public static JsonNode json(Object... arguments) throws IOException {
        return JSON.readTree(ok(arguments));
    }

    /** Runs {@code checkpoint hash} with the given arguments, and returns the hash. */
    public static String hash(Object... arguments) {
        String out = ok(Stream.concat(Stream.of("checkpoint", "hash"), Stream.of(arguments))
                .toArray());
        Matcher hash = Pattern.compile("[0-9a-f]{64}").matcher(out);
        assertThat(hash.find()).as(out).isTrue();
        return hash.group();
    }

    /** A field of a step's metrics. */
    public static double metric(Path run, int step, String field) throws IOException {
        return JSON.readTree(Files.readAllLines(run.resolve("metrics.jsonl")).get(step - 1))
                .path(field)
                .asDouble(Double.NaN);
    }

    /** The digest of every file in a folder. */
    public static Map<Path, String> fileDigests(Path folder) throws IOException {
        Map<Path, String> fileDigests = new TreeMap<>();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                fileDigests.put(file, FileDigest.sha256(file));
            }
        }
        return fileDigests;
    }
}
