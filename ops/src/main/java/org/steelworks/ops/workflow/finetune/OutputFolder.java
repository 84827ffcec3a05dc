package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.run.identity.ContentDigests;

/**
 * The layout of the {@code --out} folder. The recipe is the last file that planning writes, so a folder with a recipe
 * can be resumed.
 */
record OutputFolder(Path dir) {
    static final String SPLIT = "split";

    Path recipe() {
        return dir.resolve("recipe.yaml");
    }

    Path run() {
        return dir.resolve("run");
    }

    Path model() {
        return dir.resolve("model");
    }

    Path summary() {
        return dir.resolve("summary.json");
    }

    /** The training data and the held-out data. */
    Path split() {
        return dir.resolve(SPLIT);
    }

    /** The exported starting model, if training on documents starts from a run or an adapter. */
    Path initialModel() {
        return split().resolve("start");
    }

    /** The stored {@link TimePlan}. Without this file, the step count is not corrected. */
    Path timePlan() {
        return split().resolve("time.json");
    }

    /** Names the job, the step and the report for which the model is downloaded. It is written before the model. */
    Path modelSource() {
        return split().resolve("download.txt");
    }

    /** The stored request. Its presence also shows that this command created the split folder. */
    private Path request() {
        return split().resolve("request.txt");
    }

    /** The digests of the request's local inputs, one on each line. Earlier releases did not store them. */
    private Path inputDigests() {
        return split().resolve("inputs.sha256");
    }

    /** The stored {@link RequestPaths}. Earlier releases did not store them. */
    private Path requestPaths() {
        return split().resolve("paths.json");
    }

    Optional<RequestPaths> storedPaths() throws IOException {
        return Files.exists(requestPaths())
                ? Optional.of(JSON.readValue(requestPaths().toFile(), RequestPaths.class))
                : Optional.empty();
    }

    /** Returns the digest that the request's input at this position had when the run was planned. */
    Optional<String> storedDigest(int position) throws IOException {
        List<String> stored = Files.exists(inputDigests()) ? Files.readAllLines(inputDigests()) : List.of();
        return stored.stream().skip(position).findFirst().filter(digest -> !digest.isEmpty());
    }

    void recordInputs(Request request) throws IOException {
        ContentDigests digests = new ContentDigests();
        publish(
                inputDigests(),
                request.inputs()
                        .map(input -> digests.dataFiles(input.toString()).orElse("") + "\n")
                        .collect(Collectors.joining()));
        publish(requestPaths(), JSON.writeValueAsString(RequestPaths.of(request, dir)));
    }

    /** Whether a word of a command may name a file that planning writes. */
    boolean mayBePlannedFile(String word) {
        Path path = dir.resolve(word).normalize();
        return path.startsWith(split()) || path.equals(recipe());
    }

    boolean isPlanned() {
        return Files.exists(recipe()) && Files.exists(request());
    }

    boolean matchesRequest(Request request) throws IOException {
        return Files.readString(request()).equals(request.identity());
    }

    /**
     * Creates the folder. Replaces the split folder of an interrupted earlier attempt, but fails if any other output
     * exists.
     */
    void begin(Request request) throws IOException {
        boolean reusable = Files.exists(request()) && request.inputs().noneMatch(path -> path.startsWith(split()));
        for (Path path : List.of(recipe(), run(), model(), summary(), split())) {
            if (Files.exists(path) && !(reusable && path.equals(split()))) {
                throw new FileAlreadyExistsException(path + ": already exists; name another folder with --out");
            }
        }
        if (request.inputs().anyMatch(dir::startsWith)) {
            throw new IllegalArgumentException(
                    "--out " + dir + " is inside --data or --validation, so its files would be"
                            + " read as data: name a folder outside it");
        }
        Files.createDirectories(dir);
        new DirectoryStore(dir).delete(SPLIT);
        Files.createDirectory(split());
        Files.writeString(request(), request.identity());
    }

    /** Removes the folders that {@link #begin} created. */
    void discard() throws IOException {
        new DirectoryStore(dir).delete(SPLIT);
        try (Stream<Path> remaining = Files.list(dir)) {
            if (remaining.findAny().isEmpty()) {
                Files.delete(dir);
            }
        }
    }

    /** Writes a file atomically. */
    static void publish(Path file, String text) throws IOException {
        new AtomicPublish(new DirectoryStore(file.getParent()))
                .file("", file.getFileName().toString(), text.getBytes(StandardCharsets.UTF_8));
    }
}
