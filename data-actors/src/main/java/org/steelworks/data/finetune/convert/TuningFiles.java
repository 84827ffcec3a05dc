package org.steelworks.data.finetune.convert;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.read.input.FolderFiles;
import org.steelworks.data.read.input.SkippedFiles;

/**
 * The input files of a fine-tuning dataset.
 *
 * @param sources the files, in Steel-LLM's reading order
 * @param notes which files were skipped, and why
 */
record TuningFiles(List<Source> sources, List<String> notes) {
    /**
     * An input file.
     *
     * @param name the name for messages, relative to the input folder, with forward slashes
     * @param split the file's split, or empty if the dataset has no splits
     */
    record Source(Path path, String name, long bytes, String split) {}

    /** @throws PrepareFailure if no file is found */
    static TuningFiles of(FineTuningDataset dataset, List<Path> in) throws IOException {
        SourceOrder order = dataset.order();
        SkippedFiles skipped = new SkippedFiles();
        List<Source> sources = new ArrayList<>();
        for (Path root : in) {
            boolean isFolder = Files.isDirectory(root);
            for (Path path : FolderFiles.of(root, dataset.fileNameRule(), skipped)) {
                long bytes = Files.size(path);
                if (bytes == 0) {
                    skipped.add(path, "it is empty");
                } else if (isFolder && !order.includes(path)) {
                    skipped.add(path, "it is none of the splits that " + dataset.key() + " is made of");
                } else {
                    Path name = isFolder ? root.relativize(path) : path.getFileName();
                    sources.add(new Source(path, name.toString().replace('\\', '/'), bytes, order.split(path)));
                }
            }
        }
        List<String> notes = skipped.summarize();
        if (sources.isEmpty()) {
            throw new PrepareFailure(
                    "nothing to read in " + in + (notes.isEmpty() ? "" : " (" + String.join("; ", notes) + ")")
                            + "; give the files of " + dataset.key() + ", or a folder with files that "
                            + dataset.fileNameRule().describe());
        }
        sources.sort(Comparator.comparingInt(source -> order.rank(source.path())));
        return new TuningFiles(List.copyOf(sources), notes);
    }

    /**
     * @throws PrepareFailure if an input is in the output folder, where results could overwrite it or be read as input
     *     later
     */
    void requireOutside(Path out) throws IOException {
        Path folder = out.toRealPath();
        for (Source source : sources) {
            if (folder.equals(source.path().toRealPath().getParent())) {
                throw new PrepareFailure(source.path()
                        + " is an input and lies in the output folder, where a result may replace it; give another "
                        + "folder with --out, or name the files to read with --in");
            }
        }
    }

    long bytes() {
        return sources.stream().mapToLong(Source::bytes).sum();
    }
}
