package org.steelworks.core.witness;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;

/**
 * The subfolders of a folder of jobs, and how far clusters have numbered their own. A subfolder's name proves nothing,
 * because users copy and import runs. Each cluster therefore keeps the highest number among the folders of its jobs in the
 * file {@code .last-job.CLUSTER}. That file is beside the runs, so a copy of a run does not take it along.
 *
 * @param lastOwn the number that this cluster has noted, or 0
 * @param lastForeign the highest number that another cluster has noted, or 0
 */
public record JobFolders(List<String> names, long lastOwn, long lastForeign) {
    public static final JobFolders NONE = new JobFolders(List.of(), 0, 0);

    private static final String PREFIX = ".last-job.";
    private static final String NUMBER = "[0-9]{1,18}";

    /** Blocks on the disk. */
    public static JobFolders read(Path dir, String cluster) throws IOException {
        if (!Files.isDirectory(dir)) {
            return NONE;
        }
        List<String> names = new ArrayList<>();
        long lastForeign = 0;
        for (Path entry : Disk.list(dir)) {
            String name = entry.getFileName().toString();
            if (Files.isDirectory(entry)) {
                names.add(name);
            } else if (name.startsWith(PREFIX) && !name.equals(PREFIX + cluster)) {
                lastForeign = Math.max(lastForeign, noted(entry));
            }
        }
        return new JobFolders(names.stream().sorted().toList(), noted(dir.resolve(PREFIX + cluster)), lastForeign);
    }

    /**
     * Notes the number of a fact's job if that job has a folder here. A failure leaves that to the job's next change, so
     * that it cannot stop a witness. Blocks on the disk.
     */
    public static void note(Path dir, String cluster, Fact fact) {
        String number = fact.key().substring(fact.key().lastIndexOf('-') + 1);
        if (cluster.isEmpty() || !number.matches(NUMBER) || !Files.isDirectory(dir.resolve(fact.key()))) {
            return;
        }
        Path file = dir.resolve(PREFIX + cluster);
        try {
            if (Long.parseLong(number) > noted(file)) {
                Disk.replace(file, number + "\n");
            }
        } catch (IOException e) {
            LoggerFactory.getLogger(JobFolders.class).debug("the job's next change writes {} again", file, e);
        }
    }

    private static long noted(Path file) throws IOException {
        String text =
                Files.isRegularFile(file) ? Files.readString(file, ISO_8859_1).strip() : "";
        return text.matches(NUMBER) ? Long.parseLong(text) : 0;
    }
}
