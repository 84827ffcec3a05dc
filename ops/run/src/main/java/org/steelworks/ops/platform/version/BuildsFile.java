package org.steelworks.ops.platform.version;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.json.Mappers;

/** Records which builds have run in a run's folder. No step's result depends on this file. Blocks on disk I/O. */
public final class BuildsFile {
    public static final String FILE = "builds.jsonl";

    /** A line of the file. The build opened the run when its newest checkpoint was that of {@code afterStep}. */
    public record Build(String version, long afterStep, String line) {}

    private BuildsFile() {}

    /** Returns the builds in the order in which they opened the run. A damaged line hides the lines before it. */
    public static List<Build> read(Path dir) throws IOException {
        List<Build> builds = new ArrayList<>();
        for (String line : text(dir).lines().filter(each -> !each.isBlank()).toList()) {
            JsonNode json = parse(line);
            if (json.path("steel").isTextual() && json.path("after_step").isIntegralNumber()) {
                builds.add(new Build(
                        json.get("steel").asText(), json.get("after_step").asLong(), line));
            } else {
                builds.clear();
            }
        }
        return builds;
    }

    private static JsonNode parse(String line) {
        try {
            return Mappers.JSON.readTree(line);
        } catch (JsonProcessingException damaged) {
            return MissingNode.getInstance();
        }
    }

    /** Gives a fork the lines of the builds that computed its parent's steps up to {@code step}. */
    public static void inherit(Path parent, long step, Path fork) throws IOException {
        String lines = read(parent).stream()
                .filter(build -> build.afterStep() < step)
                .map(build -> build.line() + "\n")
                .collect(Collectors.joining());
        write(fork, lines);
    }

    /** Adds a line for this build, unless the last line names it. The caller holds the folder's lock. */
    public static void record(Path dir, long afterStep) throws IOException {
        ProductVersion version = ProductVersion.read();
        ObjectNode line = Mappers.JSON
                .createObjectNode()
                .put("steel", version.product())
                .put("commit", version.commit())
                .put("build", version.build());
        String earlier = text(dir);
        if (!earlier.startsWith(line.toString().replaceFirst("}$", ","), earlier.lastIndexOf('\n') + 1)) {
            write(dir, (earlier + "\n" + line.put("after_step", afterStep) + "\n").stripLeading());
        }
    }

    private static String text(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        return Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip() : "";
    }

    private static void write(Path dir, String text) throws IOException {
        new AtomicPublish(new DirectoryStore(dir)).file("", FILE, text.getBytes(StandardCharsets.UTF_8));
    }
}
