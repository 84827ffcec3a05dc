package org.steelworks.ops.node.status;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;

/** Persists a control node's {@link NodeRoster} across restarts. I/O errors are logged and otherwise ignored. */
final class RosterFile {
    static final String FILE = "known-nodes.json";

    private static final Logger LOG = LoggerFactory.getLogger(RosterFile.class);
    private static final ObjectMapper JSON =
            new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    /** The content of the file. */
    record Content(List<KnownNode> nodes) {}

    private RosterFile() {}

    /** The entries in a node's folder; none if there is no file or it is damaged. */
    static List<KnownNode> read(Path dir) {
        Path file = dir.resolve(FILE);
        try {
            return Files.exists(file)
                    ? List.copyOf(JSON.readValue(file.toFile(), Content.class).nodes())
                    : List.of();
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "Cannot read {}, so nodes that were lost before this start may not be listed: {}",
                    file,
                    e.toString());
            return List.of();
        }
    }

    /** An actor that replaces the file with each message. It needs the blocking dispatcher. */
    static Behavior<Content> writer(Path dir) {
        return Behaviors.receiveMessage(content -> {
            try {
                new AtomicPublish(new DirectoryStore(dir)).file("", FILE, JSON.writeValueAsBytes(content));
            } catch (IOException e) {
                LOG.warn(
                        "Cannot write {}, so lost nodes may not be listed after a restart: {}",
                        dir.resolve(FILE),
                        e.toString());
            }
            return Behaviors.same();
        });
    }
}
