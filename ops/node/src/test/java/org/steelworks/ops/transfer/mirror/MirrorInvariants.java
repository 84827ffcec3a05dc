package org.steelworks.ops.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.MemoryS3;

/** Watches a mirror's objects over a run's history, and asserts that only retention deletes checkpoints. */
public final class MirrorInvariants {
    private final MemoryS3 server;
    private final String prefix;
    private final Set<String> permanent = new HashSet<>();
    private NavigableMap<String, Long> listedBefore = new TreeMap<>();

    public MirrorInvariants(MemoryS3 server, S3Url url) {
        this.server = server;
        this.prefix = url.bucket() + "/" + url.key() + "/";
    }

    /** The steps from which the mirror offers to resume. */
    public NavigableSet<Long> steps() throws IOException {
        return new TreeSet<>(folders("checkpoints").values());
    }

    /** Checks the changes since the last call, which were made with these retention settings. */
    public void check(int keep, long keepEvery) throws IOException {
        NavigableMap<String, Long> listed = folders("checkpoints");
        permanent.addAll(folders("setAside").keySet());
        listed.forEach((folder, step) -> {
            assertStored(folder);
            if (keepEvery > 0 && step % keepEvery == 0) {
                permanent.add(folder);
            }
        });
        permanent.forEach(this::assertStored);
        for (Map.Entry<String, Long> old : listedBefore.entrySet()) {
            if (!permanent.contains(old.getKey()) && !listed.containsValue(old.getValue())) {
                assertThat(steps().tailSet(old.getValue()))
                        .as("the checkpoints that displaced %s", old.getKey())
                        .hasSizeGreaterThanOrEqualTo(keep);
            }
        }
        listedBefore = listed;
    }

    private void assertStored(String folder) {
        assertThat(server.objects().keySet())
                .contains(folder + "manifest.json")
                .anyMatch(key -> key.startsWith(folder + "buckets"));
    }

    private NavigableMap<String, Long> folders(String list) throws IOException {
        NavigableMap<String, Long> folders = new TreeMap<>();
        for (JsonNode checkpoint : JSON.readTree(server.objects().getOrDefault(prefix + "mirror.json", new byte[0]))
                .path(list)) {
            long step = checkpoint.path("step").asLong();
            folders.put(
                    prefix
                            + String.format(
                                    Locale.ROOT,
                                    "r%08d/checkpoints/step-%08d/",
                                    checkpoint.path("revision").asLong(),
                                    step),
                    step);
        }
        return folders;
    }

    /** Changes a byte of a local checkpoint, so that only its checksums reveal the damage. */
    public static void damage(Path checkpoint) throws IOException {
        Path part = Disk.list(checkpoint, file -> file.toString().endsWith(".safetensors"))
                .get(0);
        byte[] bytes = Files.readAllBytes(part);
        bytes[bytes.length - 1]++;
        // A fork may share the file through a hard link.
        Files.delete(part);
        Files.write(part, bytes);
    }
}
