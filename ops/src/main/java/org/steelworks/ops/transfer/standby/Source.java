package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.util.List;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Change;
import org.steelworks.ops.transfer.standby.StandbyProtocol.FileFacts;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;

/** Folders of jobs that are to be copied. Every list is a page; an empty one ends them. */
interface Source {
    List<Change> active() throws IOException;

    List<String> runs(String after) throws IOException;

    List<FileFacts> files(String run, boolean within, String after) throws IOException;

    Piece read(String file, long from, String before) throws IOException;
}
