package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import org.steelworks.data.read.unit.InputFile;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;

/** Checks that this node sees a job's files as they were at planning time. Blocks on I/O. */
final class SharedFiles {
    private SharedFiles() {}

    /** Returns the reason why this node cannot run the request, or empty if it can. */
    static Optional<String> rejectionReason(UnitOrder order) throws IOException {
        if (!order.unitFolder().isOwnedBy(order.owner())) {
            return Optional.of("the folder " + order.folder()
                    + " is not this job's folder on that node; input and output paths must lead to the same files "
                    + "on all data nodes");
        }
        return order.search() == null ? describeChange(order.file()) : Optional.empty();
    }

    /** Returns a sentence describing how the file has changed since planning, or empty if it has not. */
    static Optional<String> describeChange(InputFile file) throws IOException {
        if (!Files.isRegularFile(file.path())) {
            return Optional.of("the input file " + file.path() + " is missing there");
        }
        long bytes = Files.size(file.path());
        if (bytes != file.bytes()) {
            return Optional.of("the input file " + file.path() + " has " + bytes + " bytes there, " + file.bytes()
                    + " when the job was planned");
        }
        long modifiedMs = Files.getLastModifiedTime(file.path()).toMillis();
        return modifiedMs == file.modifiedMs()
                ? Optional.empty()
                : Optional.of("the input file " + file.path() + " was changed since the job was planned");
    }

    /** Whether the unit's output, written by another node, is visible on this node. */
    static boolean outputExists(UnitFolder folder, Unit unit) {
        return Files.isRegularFile(folder.part(unit.number(), UnitFolder.Part.DOCUMENTS));
    }
}
