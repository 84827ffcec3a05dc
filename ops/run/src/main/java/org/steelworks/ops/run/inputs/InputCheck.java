package org.steelworks.ops.run.inputs;

import java.nio.file.Path;

/** Authorizes the inputs of a job as {@link InputResolver} finds them. */
public interface InputCheck {
    /** Throws unless the job may use the input. */
    void require(Input input);

    /** Whether the caller may learn if this path exists. */
    boolean mayProbe(Path path);

    /** Called for an allowed path that could name other files, but does not exist. The search continues if this returns. */
    void missing(String key, Path path);
}
