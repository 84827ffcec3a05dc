package org.steelworks.data.clean.flow;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;

/** The files of a result. They are written in the units' folder, and moved to the output folder when all are complete. */
record ResultFiles(UnitFolder folder, UnitStore store) {
    /** Writes a file's content. */
    interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /** Returns the file's staging path, used until it is published. */
    Path stagingPath(String name) {
        return folder.folder().resolve(name + ".whole");
    }

    /** The file is durable when this returns. */
    PrepareReport.Output write(String name, Content content) throws IOException {
        Path partial = folder.folder().resolve(name + ".aside");
        DigestedOutput out = new DigestedOutput(store.create(partial));
        try (out) {
            content.writeTo(out);
        }
        store.publish(partial, stagingPath(name));
        return new PrepareReport.Output(name, Files.size(stagingPath(name)), out.digest());
    }

    /** Moves the files to {@code out}. An interrupted run may have moved some already. */
    void publish(List<PrepareReport.Output> files, Path out) throws IOException {
        for (PrepareReport.Output file : files) {
            Path target = out.resolve(file.file());
            if (Files.exists(stagingPath(file.file()))) {
                store.publish(stagingPath(file.file()), target);
            }
            if (!Files.exists(target) || Files.size(target) != file.bytes()) {
                throw StateFile.damaged(folder, target + " was changed or removed before the job finished");
            }
        }
    }
}
