package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Change;
import org.steelworks.ops.transfer.standby.StandbyProtocol.FileFacts;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;

/** A jobs folder to replicate. Listings of runs and files are paged, and an empty page marks the end. */
interface Source {
    List<Change> activeRuns() throws IOException;

    List<String> runs(String after) throws IOException;

    default List<String> allRuns() throws IOException {
        List<String> runs = new ArrayList<>();
        for (List<String> page = runs(""); !page.isEmpty(); page = runs(page.get(page.size() - 1))) {
            runs.addAll(page);
        }
        return runs;
    }

    List<FileFacts> files(String run, boolean subfolders, String after) throws IOException;

    Piece read(String file, long from, String precedingDigest) throws IOException;
}
