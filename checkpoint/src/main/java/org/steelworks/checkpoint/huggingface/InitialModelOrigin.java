package org.steelworks.checkpoint.huggingface;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;

/**
 * Records where a run's {@code start} folder was copied from. This is only a hint, and the run works without it.
 *
 * @param source the run's {@code model.init}, as a path
 * @param sourceStamp the {@link ModelImport#stamp} of the source at copy time, or empty if the weights were converted
 * @param copyStamp the stamp of the copy
 * @param lostWrapper whether the copy is only the text model, because the source's multimodal wrapper was not found
 */
public record InitialModelOrigin(
        String source,
        String sourceStamp,
        String copyStamp,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean lostWrapper) {
    /** The file name in the run folder. */
    public static final String FILE = "start.origin.json";

    private static final int MAX_BYTES = 1 << 20;

    public InitialModelOrigin {
        Objects.requireNonNull(source);
        Objects.requireNonNull(sourceStamp);
        Objects.requireNonNull(copyStamp);
    }

    /** Returns the origin of a run's {@code start} folder, or empty for any other folder. */
    public static Optional<InitialModelOrigin> of(Path folder) {
        Path file = folder.resolveSibling(FILE);
        if (!folder.endsWith(AdaptedModel.INITIAL_MODEL_FOLDER)
                || !Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return Optional.empty();
        }
        try (InputStream in = Files.newInputStream(file)) {
            return Optional.ofNullable(JSON.readValue(in.readNBytes(MAX_BYTES), InitialModelOrigin.class));
        } catch (IOException e) {
            LoggerFactory.getLogger(InitialModelOrigin.class).warn("{} cannot be read and is ignored", file, e);
            return Optional.empty();
        }
    }

    /** Whether a folder is, or links to, a run's {@code start} that has {@link #lostWrapper}. */
    public static boolean hasLostWrapper(Path folder) throws IOException {
        return Files.exists(folder)
                && of(folder.toRealPath())
                        .filter(InitialModelOrigin::lostWrapper)
                        .isPresent();
    }

    public void write(Path run) throws IOException {
        new AtomicPublish(new DirectoryStore(run)).file("", FILE, JSON.writeValueAsBytes(this));
    }
}
