package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.steelworks.core.digest.Sha256;
import org.steelworks.data.read.input.SeparatedText;
import org.steelworks.data.shard.foreign.TokenArray;

/**
 * Detects changed inputs when packing resumes. For each input file, it stores a cumulative digest of the names, sizes
 * and timestamps of all files up to that one. A shard does not depend on later inputs, so repairing or removing a
 * corrupt file does not invalidate earlier shards.
 */
final class InputDigests {
    /**
     * Indexed by packing process, then by file. Each process has one extra digest for the position after its last file.
     */
    private final List<List<String>> digests = new ArrayList<>();

    InputDigests(PackPlan plan) throws IOException {
        String digest = plan.remainder().name();
        for (PackPlan.Partition partition : plan.partitions()) {
            List<String> processDigests = new ArrayList<>();
            for (InputFiles.Input file : partition.files()) {
                StringBuilder stamp = new StringBuilder(digest);
                for (Path path : file.array().map(TokenArray::files).orElse(List.of(file.path()))) {
                    stamp.append(new TreeMap<>(Files.readAttributes(path, "unix:size,lastModifiedTime,ctime")));
                }
                // Earlier releases read separator lines as text, so their shards of such a file cannot be continued.
                boolean separated = SeparatedText.isNamedAsTextAndSeparated(file.name(), file.path());
                digest = Sha256.of(stamp + file.name() + (separated ? " separated" : ""));
                processDigests.add(digest);
            }
            digest = Sha256.of(digest);
            processDigests.add(digest);
            digests.add(processDigests);
        }
    }

    /** Returns the digest of all inputs. */
    String all() {
        List<String> last = digests.get(digests.size() - 1);
        return last.get(last.size() - 1);
    }

    /** Returns the digest of the inputs up to a point, or an empty string if the point is out of range. */
    String upTo(ResumePoint point) {
        List<String> processDigests = point.process() < digests.size() ? digests.get(point.process()) : List.of();
        return point.position().file() < processDigests.size()
                ? processDigests.get(point.position().file())
                : "";
    }
}
