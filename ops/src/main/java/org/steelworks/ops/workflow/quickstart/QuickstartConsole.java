package org.steelworks.ops.workflow.quickstart;

import java.nio.file.Path;
import org.steelworks.ops.workflow.text.FittedLine;

/** Receives the output of a running quickstart. */
public interface QuickstartConsole {
    /** Called just before the embedded node starts in the given folder. */
    default void onNodeStarting(Path node) {}

    /** Prints a permanent line. */
    void println(String line);

    /** Reports the current stage's progress, from 0 to 1. A terminal redraws it in place. */
    void progress(String stage, double fraction, FittedLine detail);
}
